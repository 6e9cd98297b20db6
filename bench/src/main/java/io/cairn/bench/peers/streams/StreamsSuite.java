package io.cairn.bench.peers.streams;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Suite;
import io.cairn.streams.CairnStores;
import org.apache.kafka.streams.state.Stores;

import java.util.List;

/** Compares Cairn's state store for Kafka Streams with the built-in RocksDB store, without a broker. */
public final class StreamsSuite implements Suite {
    @Override
    public String name() {
        return "streams";
    }

    @Override
    public String description() {
        return "state stores of Kafka Streams, one thread, a commit every 30 s, or 100 ms where they are transactional, 16-byte keys, "
            + "100-byte values";
    }

    @Override
    public List<Peer> peers(final PeersPlan plan) {
        return List.of(
            new StreamsPeer("cairn", plan, CairnStores::keyValueStore, "CairnStores.keyValueStore with its defaults"),
            new StreamsPeer("rocksdb", plan, Stores::persistentKeyValueStore, "Stores.persistentKeyValueStore with the defaults of Kafka Streams"));
    }
}
