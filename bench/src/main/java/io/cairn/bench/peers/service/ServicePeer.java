package io.cairn.bench.peers.service;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.engine.client.KeyValueTable.Row;
import org.HdrHistogram.Histogram;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * One product under the service workload. Each turn loads a new store, so that runs are independent and restart time, memory and disk are measured
 * after the same writes for every product. One turn covers both durabilities, to load only once.
 */
final class ServicePeer implements Peer {
    private static final int BATCH_ROWS = 500;
    private static final int WARM_UP_KEYS_MAX = 20_000;

    private final String name;
    private final SharedStore store;
    private final ServiceSuite suite;

    ServicePeer(final String name, final SharedStore store, final ServiceSuite suite) {
        this.name = name;
        this.store = store;
        this.suite = suite;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String configuration() {
        return store.configuration();
    }

    @Override
    public boolean isCairn() {
        return store instanceof SharedCairn;
    }

    @Override
    public boolean takesTurn(final boolean isForced, final boolean isWarmUp) {
        return !isForced;
    }

    private static int keys(final Turn turn) {
        return turn.isWarmUp() ? Math.min(WARM_UP_KEYS_MAX, turn.plan().keys()) : turn.plan().keys();
    }

    @Override
    public void open(final Turn turn) throws Exception {
        store.open(turn.directory(), false);
        load(store, keys(turn), turn.plan().seed());
        store.close();
    }

    /** Writes every key once, in batches. */
    static void load(final SharedStore store, final int keys, final long seed) throws Exception {
        final ServiceData data = new ServiceData(seed);
        try (SharedStore.Client client = store.newClient()) {
            for (int first = 0; first < keys; first += BATCH_ROWS) {
                client.putAll(IntStream.range(first, Math.min(keys, first + BATCH_ROWS))
                    .mapToObj(number -> new Row(data.key(number).clone(), data.value(number))).toList());
            }
        }
        store.finishLoad();
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final PeersPlan plan = turn.plan();
        final ServiceLoad load = turn.isWarmUp() ?
            new ServiceLoad(store, keys(turn), suite.distribution(), plan.seed(), plan.warmUpNs() / 4, 1 + plan.warmUpNs() / 4, false) :
            new ServiceLoad(store, keys(turn), suite.distribution(), plan.seed(), plan.warmUpNs() / 2, plan.durationNs(), false);
        boolean isSynced = suite.workloads().get(0).isSynced;
        boolean isPrepared = false;
        final Result restart = restart(turn, isSynced);
        final List<Result> results = new ArrayList<>();
        for (final Workload workload : suite.workloads()) {
            if (workload.isSynced != isSynced) {
                isSynced = workload.isSynced;
                isPrepared = false;
                store.close();
                store.open(turn.directory(), isSynced);
            }
            if (workload.hasWrites() && !isPrepared) {
                isPrepared = true;
                store.prepareWrites();
                readAll(keys(turn));
            }
            for (final int threads : suite.threads().isEmpty() ? workload.defaultThreads : suite.threads()) {
                results.addAll(load.run(workload, threads, isSynced));
            }
        }
        results.add(restart);
        return results;
    }

    /** Times opening up to the first answer, and takes the sizes once every value has been read. */
    private Result restart(final Turn turn, final boolean isSynced) throws Exception {
        final long memoryBefore = Footprint.memoryBytes();
        final ServiceData data = new ServiceData(0);
        final byte[] key = data.key(0);
        final Histogram time = LatencyRecorder.newHistogram();
        final long startNs = System.nanoTime();
        store.open(turn.directory(), isSynced);
        try (SharedStore.Client client = store.newClient()) {
            data.check(0, client.get(key));
            time.recordValue(Math.min(System.nanoTime() - startNs, LatencyRecorder.HIGHEST_NS));
        }
        readAll(keys(turn));
        final Map<String, Object> more = new LinkedHashMap<>(Footprint.sizes(turn.directory(), memoryBefore));
        more.put(Comparison.DURABILITY, Turn.durability(isSynced));
        return new Result("restart", "after the load", null, 1e9 / time.getMaxValue(), 1, Latency.of(time), null, more);
    }

    /** Fills the caches, and checks that scans return full pages and every key. */
    private void readAll(final int keys) throws Exception {
        try (SharedStore.Client client = store.newClient()) {
            List<Row> rows = client.scan(new byte[1], BATCH_ROWS);
            long count = rows.size();
            while (rows.size() == BATCH_ROWS && count <= keys) {
                rows = client.scan(rows.get(BATCH_ROWS - 1).key(), BATCH_ROWS);
                count += rows.size() - 1;
            }
            if (count != keys) {
                throw new IllegalStateException("a scan found " + count + " keys instead of " + keys);
            }
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
