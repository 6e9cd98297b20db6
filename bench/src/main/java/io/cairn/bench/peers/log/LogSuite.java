package io.cairn.bench.peers.log;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Suite;

import java.util.List;

/**
 * Compares logs on one machine: Cairn's write-ahead log, Cairn's full engine, Chronicle Queue, Aeron Archive, RocksDB used as a log, and a plain
 * file.
 */
public final class LogSuite implements Suite {
    /** The operation name of every series in this suite. */
    static final String APPEND = "append";

    @Override
    public String name() {
        return "log";
    }

    @Override
    public String description() {
        return "appending records of 64 bytes, one client thread";
    }

    @Override
    public List<Peer> peers(final PeersPlan plan) {
        return List.of(
            new LogPeer("cairn-wal", true, plan, new CairnLog(plan)),
            new EnginePeer(plan),
            new LogPeer("file", false, plan, new FileLog(plan.recordBytes(), plan.batch())),
            new LogPeer("chronicle", false, plan, new ChronicleLog(plan.recordBytes())),
            new LogPeer("aeron-archive", false, plan, new ArchiveLog()),
            new LogPeer("rocksdb", false, plan, new RocksLog()));
    }
}
