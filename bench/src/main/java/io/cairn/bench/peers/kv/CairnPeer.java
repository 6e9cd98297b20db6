package io.cairn.bench.peers.kv;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ScanCursor;
import io.cairn.fsm.ScanRange;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Cairn in the key-value suite: an embedded engine with default settings except for durability, called through the allocation-free client. Not
 * thread-safe.
 */
final class CairnPeer extends Peer {
    private static final int LOAD_WINDOW = 1_024;
    private static final long LOAD_TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);

    private final PeersPlan plan;
    private final KeyBytes bytes;
    private final UnsafeBuffer value;
    private final ScanRange range = new ScanRange();
    private EmbeddedEngine engine;
    private boolean isLoaded;
    /** A sum over the scanned rows, which is kept so that the JIT cannot eliminate the scans. */
    private long mixed;

    CairnPeer(final PeersPlan plan) {
        super("cairn", () -> "StorageEngine, default profile and threads; durability=os, forced: group; allocation-free client");
        this.plan = plan;
        bytes = new KeyBytes(plan.keyBytes(), plan.valueBytes());
        value = new UnsafeBuffer(new byte[plan.valueBytes()]);
    }

    @Override
    public boolean isStateKept() {
        return true;
    }

    @Override
    public void open(final Turn turn) {
        final long before = isLoaded ? 0 : Footprint.memoryBytes();
        engine = EmbeddedEngine.open(turn.directory(), turn.cairnSettings());
        if (!isLoaded) {
            load();
            isLoaded = true;
            Footprint.record(turn, before);
        }
    }

    private void load() {
        try (EmbeddedTarget target = engine.newTarget(bytes, plan.keys(), 1)) {
            final PhaseOutcome outcome = new LoadSession(target, engine.inFlightMax()).putAll(plan.keys(), LOAD_WINDOW, LOAD_TIMEOUT_NS);
            final long loaded = outcome.tally().completed() - outcome.failed();
            if (loaded != plan.keys()) {
                throw new IllegalStateException("only " + loaded + " of " + plan.keys() + " keys were loaded");
            }
        }
    }

    @Override
    public List<Result> measure(final Turn turn) {
        final List<Result> results;
        try (EmbeddedTarget single = engine.newTarget(bytes, plan.keys(), 1);
            EmbeddedTarget batches = engine.newTarget(bytes, plan.keys(), plan.batch())) {
            results = KvSuite.measure(turn, turn.session(single, engine.inFlightMax()), turn.session(batches, engine.inFlightMax()));
        }
        if (!turn.isSynced()) {
            try (ReadView view = engine.engine().readView()) {
                results.addAll(KvSuite.measureView(turn, turn.session(new CallTarget((operation, key) -> read(view, operation, key)), 1)));
            }
        }
        return results;
    }

    private boolean read(final ReadView view, final int operation, final int number) {
        final UnsafeBuffer key = bytes.key(number);
        if (operation == LoadOperation.GET) {
            return plan.valueBytes() == view.get(AsyncKeyValue.DEFAULT_TABLE, key, 0, key.capacity(), value, 0, value.capacity())
                && number == value.getLong(0, ByteOrder.LITTLE_ENDIAN);
        }
        range.clear().rowsMax(KvSuite.SCAN_ROWS).from().wrap(key, 0, key.capacity());
        final ScanCursor rows = view.scan(AsyncKeyValue.DEFAULT_TABLE, range);
        boolean isThere = false;
        while (rows.next()) {
            rows.copyValue(value, 0, Long.BYTES);
            mixed += rows.keyLength() + value.getLong(0, ByteOrder.LITTLE_ENDIAN);
            isThere = true;
        }
        return isThere;
    }

    @Override
    public void close() {
        CloseHelper.close(engine);
        engine = null;
    }
}
