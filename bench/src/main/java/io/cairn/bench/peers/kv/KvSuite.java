package io.cairn.bench.peers.kv;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Suite;
import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedMvStore;
import io.cairn.bench.peers.store.SharedRocks;

import java.util.List;

/**
 * Embedded key-value stores: Cairn, RocksDB, LMDB and H2's MVStore.
 */
public final class KvSuite implements Suite {
    @Override
    public String name() {
        return "kv";
    }

    @Override
    public String description() {
        return "embedded key-value stores, one client thread, 16-byte keys, 100-byte values";
    }

    @Override
    public List<Peer> peers(final PeersPlan plan) {
        final long stateBytes = (long) plan.keys() * (plan.keyBytes() + plan.valueBytes());
        return List.of(
            new CairnPeer(plan),
            new StorePeer("rocksdb", plan, new SharedRocks(stateBytes)),
            new StorePeer("lmdb", plan, new SharedLmdb(stateBytes)),
            new StorePeer("mvstore", plan, new SharedMvStore()));
    }
}
