package io.cairn.bench.peers.capacity;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.WatchedCalls;
import io.cairn.bench.pause.CallSample;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import org.HdrHistogram.Histogram;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The index of a log store. A key is a series and a row number, and its value is a position. Each sorted batch extends all open series, and after ten
 * batches new ones take their place. One thread writes, and another reads and checks rows.
 */
final class SeriesLoad {
    static final int ROW_BYTES = 3 * Long.BYTES;

    private static final int OPEN_SERIES_MAX = 1_000;
    /** The rows that one batch adds to a series. */
    private static final int RUN_ROWS = 100;
    private static final int BATCHES_PER_SERIES = 10;
    private static final long READ_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int READS_PER_SCAN = 10;

    private final SharedStore store;
    private final int openSeries;
    private final int batches;
    private final CountDownLatch firstBatch = new CountDownLatch(1);
    private final CountDownLatch appended = new CountDownLatch(1);
    /** The writer sets these two, the second before {@link #appended} opens. */
    private volatile int writtenBatches;
    private volatile long appendedAtNs;

    /** @param rows is rounded down to whole batches. A small load has smaller batches. */
    SeriesLoad(final SharedStore store, final int rows) {
        this.store = store;
        openSeries = Math.max(2, Math.min(OPEN_SERIES_MAX, rows / RUN_ROWS / BATCHES_PER_SERIES));
        batches = Math.max(2, rows / RUN_ROWS / openSeries);
    }

    int seriesCount() {
        return firstSeries(batches - 1) + openSeries;
    }

    /** Writes all batches, and returns their total time as one sample. */
    Histogram append() throws Exception {
        try (SharedStore.Client client = store.newClient()) {
            final long startNs = System.nanoTime();
            for (int batch = 0; batch < batches; batch++) {
                client.putAll(rowsOf(batch));
                writtenBatches = batch + 1;
                firstBatch.countDown();
            }
            return recordSince(startNs, LatencyRecorder.newHistogram());
        } finally {
            appendedAtNs = System.nanoTime();
            appended.countDown();
            firstBatch.countDown();
        }
    }

    boolean awaitAppended(final long timeoutMs) throws InterruptedException {
        return appended.await(timeoutMs, TimeUnit.MILLISECONDS);
    }

    /** Makes every read that is due before the appends end, half of them in the newest batch, and times each from when it was due. */
    Result readUntilAppended(final long seed, final String mode, final CallSample sample) throws Exception {
        final SplittableRandom random = new SplittableRandom(seed);
        final Histogram times = LatencyRecorder.newHistogram();
        try (SharedStore.Client client = store.newClient(); WatchedCalls calls = watchFromFirstBatch(sample)) {
            final long startNs = System.nanoTime();
            long dueNs = startNs;
            boolean isDue = writtenBatches > 0;
            while (isDue) {
                final int batch = random.nextBoolean() ? writtenBatches - 1 : random.nextInt(writtenBatches);
                final Row row = rowsOf(batch).get(random.nextInt(openSeries * RUN_ROWS));
                while (dueNs - System.nanoTime() > 0) {
                    LockSupport.parkNanos(dueNs - System.nanoTime());
                }
                final byte[] value = random.nextInt(READS_PER_SCAN) == 0 ? client.scan(row.key(), 1).get(0).value() : client.get(row.key());
                calls.record(dueNs, System.nanoTime() - dueNs);
                recordSince(dueNs, times);
                if (!Arrays.equals(row.value(), value)) {
                    throw new IllegalStateException("a row of batch " + batch + " was read with a wrong value");
                }
                dueNs += READ_INTERVAL_NS;
                isDue = appended.getCount() > 0 || appendedAtNs - dueNs > 0;
            }
            final double rate = times.getTotalCount() * 1e9 / (System.nanoTime() - startNs);
            return calls.finish(
                new Result(Comparison.READ_BESIDE_BATCHES, mode, null, rate, times.getTotalCount(), Latency.fromHistogram(times), null, Map.of()));
        }
    }

    private WatchedCalls watchFromFirstBatch(final CallSample sample) throws InterruptedException {
        firstBatch.await();
        return new WatchedCalls(sample);
    }

    /** Deletes series in one batch, with a range for each, and returns its time as one sample. All series from the first on must exist. */
    Histogram delete(final int first, final int end, final int step) throws Exception {
        final List<KeyRange> ranges = new ArrayList<>();
        for (int series = first; series < end; series += step) {
            ranges.add(KeyRange.between(key(series, 0), key(series, Long.MAX_VALUE)));
        }
        try (SharedStore.Client client = store.newClient()) {
            final long startNs = System.nanoTime();
            client.deleteRanges(ranges);
            final Histogram time = recordSince(startNs, LatencyRecorder.newHistogram());
            for (int series = first; series < seriesCount(); series++) {
                final boolean isDeleted = series < end && (series - first) % step == 0;
                if (isDeleted != (client.get(key(series, RUN_ROWS - 1)) == null)) {
                    throw new IllegalStateException("series " + series + " is wrong after the range deletes");
                }
            }
            return time;
        }
    }

    private int firstSeries(final int batch) {
        return batch / BATCHES_PER_SERIES * openSeries;
    }

    /** The rows are made on demand, so that only a store which keeps them pays for that in collector pauses. */
    private List<Row> rowsOf(final int batch) {
        return new AbstractList<>() {
            @Override
            public Row get(final int i) {
                final long position = ((long) batch << Integer.SIZE) + 1_000L * i;
                return new Row(
                    key(firstSeries(batch) + i / RUN_ROWS, batch % BATCHES_PER_SERIES * RUN_ROWS + i % RUN_ROWS),
                    ByteBuffer.allocate(Long.BYTES).putLong(position + new SplittableRandom(position).nextInt(512)).array());
            }

            @Override
            public int size() {
                return openSeries * RUN_ROWS;
            }
        };
    }

    private static byte[] key(final long series, final long row) {
        return ByteBuffer.allocate(2 * Long.BYTES).putLong(series).putLong(row).array();
    }

    private static Histogram recordSince(final long startNs, final Histogram times) {
        times.recordValue(Math.min(System.nanoTime() - startNs, LatencyRecorder.HIGHEST_NS));
        return times;
    }
}
