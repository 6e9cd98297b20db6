package io.cairn.bench.peers.capacity;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.WatchedCalls;
import io.cairn.bench.pause.CallSample;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedRocks;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.wal.io.disk.FileTrees;
import org.HdrHistogram.Histogram;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The suite {@code ranges}: deletes ranges of several sizes, each size in a new store. Every delete is timed together with the next get, because a
 * store that only records the range leaves the work to its reads.
 */
public final class RangesPeer extends Peer {
    private static final List<Integer> RANGE_ROWS = List.of(25, 1_000, 20_000);
    /** The reads of RocksDB slow down with every range in its memtable, so the number of deletes is part of the method. */
    private static final int DELETES_MAX = 500;
    private static final int VALUE_BYTES = 100;
    private static final int BATCH_ROWS = 1_000;
    private static final int WARM_UP_KEYS_MAX = 25_000;
    /** The warm-up repeats the smallest size once for this many keys of the plan. */
    private static final int KEYS_PER_WARM_UP_ROUND = 25_000;
    private static final int WARM_UP_ROUNDS_MAX = 16;

    private final SharedStore store;
    private final CallSample sample = new CallSample(1);

    private RangesPeer(final String name, final SharedStore store) {
        super(name, store::configuration);
        this.store = store;
    }

    public static List<Peer> all(final PeersPlan plan) {
        final long stateBytes = (long) plan.keys() * (key(0).length + VALUE_BYTES);
        return List.of(new RangesPeer("cairn", new SharedCairn(Map.of())), new RangesPeer("rocksdb", new SharedRocks(stateBytes)),
            new RangesPeer("lmdb", new SharedLmdb(stateBytes)));
    }

    @Override
    public void open(final Turn turn) {
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final int keys = turn.plan().keys();
        final int rounds = turn.isWarmUp() && keys >= 2 * RANGE_ROWS.get(0) ? Math.min(WARM_UP_ROUNDS_MAX, keys / KEYS_PER_WARM_UP_ROUND) : 0;
        for (int round = 0; round < rounds; round++) {
            measure(turn, WARM_UP_KEYS_MAX, RANGE_ROWS.get(0), false);
        }
        final List<Result> results = new ArrayList<>();
        for (final int rows : RANGE_ROWS) {
            if (keys < 2 * rows) {
                turn.skip(operation(rows), new IllegalArgumentException("it needs --keys " + 2 * rows + " or more"));
            } else {
                results.add(measure(turn, keys, rows, turn.isSynced()));
            }
        }
        return results;
    }

    private Result measure(final Turn turn, final int keys, final int rows, final boolean isSynced) throws Exception {
        final Path directory = Files.createDirectories(turn.directory().resolve("store"));
        store.open(directory, isSynced);
        final Result result;
        try (SharedStore.Client client = store.newClient()) {
            for (int first = 0; first < keys; first += BATCH_ROWS) {
                client.putAll(IntStream.range(first, Math.min(keys, first + BATCH_ROWS)).mapToObj(row -> new Row(key(row), value(row))).toList());
            }
            store.finishLoad();
            result = delete(client, keys, rows, turn.plan().seed(), isSynced ? "with fsync" : "without fsync");
        }
        store.close();
        FileTrees.delete(directory);
        return result;
    }

    /** Deletes ranges in random order. As many rows stay behind each, so that no two ranges merge, and the get reads the first of those. */
    private Result delete(final SharedStore.Client client, final int keys, final int rows, final long seed, final String mode) throws Exception {
        final List<Integer> starts = IntStream.range(0, keys / (2 * rows)).mapToObj(place -> 2 * rows * place).collect(Collectors.toList());
        Collections.shuffle(starts, new Random(seed));
        final Histogram times = LatencyRecorder.newHistogram();
        final Result result;
        try (WatchedCalls calls = new WatchedCalls(sample)) {
            for (final int start : starts.subList(0, Math.min(DELETES_MAX, starts.size()))) {
                final byte[] end = key(start + rows);
                final List<KeyRange> range = List.of(KeyRange.between(key(start), end));
                final long startNs = System.nanoTime();
                client.deleteRanges(range);
                final byte[] next = client.get(end);
                final long timeNs = System.nanoTime() - startNs;
                calls.record(startNs, timeNs);
                times.recordValue(Math.min(timeNs, LatencyRecorder.HIGHEST_NS));
                if (!Arrays.equals(value(start + rows), next)) {
                    throw new IllegalStateException("row " + (start + rows) + " is wrong after the range before it was deleted");
                }
            }
            result = calls.finish(
                new Result(operation(rows), mode, null, 1e9 / times.getMean(), times.getTotalCount(), Latency.fromHistogram(times), null, Map.of()));
        }
        final long left = client.count(key(0), key(keys));
        if (left != keys - rows * times.getTotalCount()) {
            throw new IllegalStateException(left + " of " + keys + " rows are left after " + times.getTotalCount() + " deletes of " + rows);
        }
        return result;
    }

    private static String operation(final int rows) {
        return Comparison.DELETE_RANGE + Figures.count(rows) + " rows and get";
    }

    private static byte[] key(final int row) {
        return ByteBuffer.allocate(2 * Long.BYTES).putLong(Long.BYTES, row).array();
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    @Override
    public void close() {
        store.close();
    }
}
