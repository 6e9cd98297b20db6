package io.cairn.bench.peers.kv;

import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ScanCursor;
import io.cairn.fsm.ScanRange;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Cairn in the key-value suite: an embedded engine with default settings except for durability, called through the allocation-free client. Not
 * thread-safe.
 */
final class CairnPeer implements Peer {
    private static final int LOAD_WINDOW = 1_024;
    private static final long LOAD_TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);

    private final PeersPlan plan;
    private final KeyBytes bytes;
    private final UnsafeBuffer value;
    private final ScanRange range = new ScanRange();
    private StorageEngine engine;
    private int inFlightMax;
    private boolean isLoaded;
    private long mixed;

    CairnPeer(final PeersPlan plan) {
        this.plan = plan;
        bytes = new KeyBytes(plan.keyBytes(), plan.valueBytes());
        value = new UnsafeBuffer(new byte[plan.valueBytes()]);
    }

    @Override
    public String name() {
        return "cairn";
    }

    @Override
    public String configuration() {
        return "StorageEngine, default profile and threads; durability=os, forced: group; allocation-free client";
    }

    @Override
    public boolean isCairn() {
        return true;
    }

    @Override
    public boolean isStateKept() {
        return true;
    }

    @Override
    public void open(final Turn turn) {
        final long before = isLoaded ? 0 : Footprint.memoryBytes();
        engine = StorageEngine.launch(new EngineContext()
            .dataDirectory(turn.directory())
            .set(ConfigKeys.DURABILITY, turn.isSynced() ? "group" : "os"));
        inFlightMax = (int) engine.configuration().integer(ConfigKeys.CLIENT_INFLIGHT_MAX);
        if (!isLoaded) {
            load();
            isLoaded = true;
            Footprint.record(turn, before);
        }
    }

    private EmbeddedTarget newTarget(final int batch) {
        return new EmbeddedTarget(engine.newClient(), bytes, plan.keys(), inFlightMax, batch);
    }

    private void load() {
        try (EmbeddedTarget target = newTarget(1)) {
            final PhaseOutcome outcome = new LoadSession(target, inFlightMax).closedLoop(OperationMix.only(LoadOperation.PUT),
                KeyChooser.draw(KeyChooser.Distribution.SEQUENTIAL, plan.keys(), plan.seed()), LOAD_WINDOW, LOAD_TIMEOUT_NS, plan.keys());
            final long loaded = outcome.tally().completed() - outcome.failed();
            if (loaded != plan.keys()) {
                throw new IllegalStateException("only " + loaded + " of " + plan.keys() + " keys were loaded");
            }
        }
    }

    @Override
    public List<Result> measure(final Turn turn) {
        final List<Result> results;
        try (EmbeddedTarget single = newTarget(1); EmbeddedTarget batches = newTarget(plan.batch())) {
            results = KvPhases.measure(turn, turn.session(single, inFlightMax), turn.session(batches, inFlightMax));
        }
        if (!turn.isSynced()) {
            try (ReadView view = engine.readView()) {
                results.addAll(KvPhases.measureView(turn, turn.session(new CallTarget((operation, key) -> read(view, operation, key)), 1)));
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
        range.clear().rowsMax(KvPhases.SCAN_ROWS).from().wrap(key, 0, key.capacity());
        final ScanCursor rows = view.scan(AsyncKeyValue.DEFAULT_TABLE, range);
        boolean isThere = false;
        while (rows.next()) {
            rows.copyValue(value, 0, Long.BYTES);
            mixed += rows.keyLength() + value.getLong(0, ByteOrder.LITTLE_ENDIAN);
            isThere = true;
        }
        return isThere;
    }

    /** Returns a sum over the scanned rows, which is kept so that the JIT cannot eliminate the scans. */
    long mixed() {
        return mixed;
    }

    @Override
    public void close() {
        if (engine != null) {
            engine.close();
            engine = null;
        }
    }
}
