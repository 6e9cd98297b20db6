package io.cairn.bench.peers.log;

import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Adapts a {@link RecordLog} to {@link Peer}. Not thread-safe. */
public final class LogPeer extends Peer {
    /** The operation name of every series in the suite. */
    static final String APPEND = "append";

    private final PeersPlan plan;
    private final RecordLog log;
    private final UnsafeBuffer record;
    private long appended;

    LogPeer(final String name, final PeersPlan plan, final RecordLog log) {
        super(name, log::configuration);
        this.plan = plan;
        this.log = log;
        record = new UnsafeBuffer(ByteBuffer.allocateDirect(plan.recordBytes()));
    }

    /** Returns the log suite: Cairn's write-ahead log and its full engine, a plain file, Chronicle Queue, Aeron Archive and RocksDB. */
    public static List<Peer> all(final PeersPlan plan) {
        return List.of(
            new LogPeer("cairn-wal", plan, new CairnLog(plan)),
            new EnginePeer(plan),
            new LogPeer("file", plan, new FileLog(plan.recordBytes(), plan.batch())),
            new LogPeer("chronicle", plan, new ChronicleLog(plan.recordBytes())),
            new LogPeer("aeron-archive", plan, new ArchiveLog()),
            new LogPeer("rocksdb", plan, new RocksLog()));
    }

    @Override
    public void open(final Turn turn) throws Exception {
        log.open(turn.directory(), turn.isSynced());
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final LoadSession session = turn.session(new CallTarget(this::append), 1);
        final List<Result> results = new ArrayList<>();
        results.add(turn.closedLoop(session, APPEND, LoadOperation.PUT, 1));
        results.add(turn.openLoop(session, APPEND, LoadOperation.PUT));
        if (!turn.isSynced()) {
            results.add(turn.throughput(APPEND, new Groups()));
        }
        return results;
    }

    private boolean append(final int operation, final int key) throws Exception {
        log.append(nextRecord());
        return true;
    }

    private UnsafeBuffer nextRecord() {
        record.putLong(0, ++appended);
        return record;
    }

    /** Appends records for the throughput phase, in groups of the plan's batch size. */
    private final class Groups implements Turn.Burst {
        @Override
        public void run(final int operations) throws Exception {
            for (int left = operations; left > 0; left -= plan.batch()) {
                log.appendGroup(nextRecord(), Math.min(left, plan.batch()));
            }
        }

        @Override
        public void drain() throws Exception {
            log.drain();
        }
    }

    @Override
    public void close() throws Exception {
        log.close();
    }
}
