package io.cairn.bench.peers.capacity;

import io.cairn.bench.pause.CallSample;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.RocksDatabase;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedRocks;
import io.cairn.bench.process.Programs;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.SharedStore;
import org.HdrHistogram.Histogram;
import org.rocksdb.CompressionType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/** The suite {@code batches}: runs a {@link SeriesLoad} on a new store in each turn, and measures its disk and memory. */
public final class BatchesPeer extends Peer {
    private static final int WARM_UP_ROWS_MAX = 1_000_000;
    private static final long DISK_SAMPLE_MS = 200;

    private final SharedStore store;
    /** Allocated before the store opens, so that it does not count as the store's memory. */
    private final CallSample sample = new CallSample(1);
    private long memoryBytesBefore;

    private BatchesPeer(final String name, final SharedStore store, final Supplier<String> configuration) {
        super(name, configuration);
        this.store = store;
    }

    public static List<Peer> all(final PeersPlan plan) {
        final long stateBytes = (long) plan.keys() * SeriesLoad.ROW_BYTES;
        final SharedStore cairn = new SharedCairn(Map.of("wal.record.max", "8m"));
        final SharedStore lmdb = new SharedLmdb(stateBytes);
        return List.of(
            new BatchesPeer("cairn", cairn, cairn::configuration),
            new BatchesPeer("rocksdb", new SharedRocks(stateBytes, Long.MAX_VALUE, CompressionType.LZ4_COMPRESSION),
                () -> RocksDatabase.configuration(stateBytes).replace("no compression", "LZ4").replace(" into a recycled log", ", log recycling on")),
            new BatchesPeer("lmdb", lmdb, () -> lmdb.configuration() + "; a cursor deletes ranges"));
    }

    @Override
    public void open(final Turn turn) throws Exception {
        memoryBytesBefore = Footprint.memoryBytes();
        store.open(turn.directory(), turn.isSynced());
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final SeriesLoad load = new SeriesLoad(store, turn.isWarmUp() ? Math.min(WARM_UP_ROWS_MAX, turn.plan().keys()) : turn.plan().keys());
        final Optional<BlockDevice> device = BlockDevice.containing(turn.directory());
        final long writtenBefore = device.isPresent() ? device.get().writtenBytes() : 0;
        final String mode = turn.isSynced() ? "with fsync" : "without fsync";
        final FutureTask<Result> reader = start("batches-reader", () -> load.readUntilAppended(turn.plan().seed(), mode, sample));
        final FutureTask<Long> peakDisk = start("batches-disk", () -> peakDiskBytes(turn.directory(), load));
        final Histogram appends;
        final Result reads;
        try {
            appends = load.append();
        } finally {
            // A native store must not be closed under its reader.
            reads = reader.get();
        }
        final Map<String, Object> sizes = new LinkedHashMap<>(store.backgroundWork());
        sizes.put(Footprint.PEAK_DISK, peakDisk.get());
        sizes.put(Footprint.MEMORY, Math.max(0, Footprint.memoryBytes() - memoryBytesBefore));
        final Histogram adjacent = load.delete(0, load.seriesCount() / 2, 1);
        final Histogram separate = load.delete(load.seriesCount() / 2, load.seriesCount(), 2);
        store.close();
        if (device.isPresent()) {
            Programs.require("sync", "-f", turn.directory().toString());
            sizes.put(Footprint.WRITTEN, device.get().writtenBytes() - writtenBefore);
        }
        return List.of(
            reads,
            once("append all rows", mode, appends, sizes),
            once("delete adjacent ranges", mode, adjacent, Map.of()),
            once("delete separate ranges", mode, separate, Map.of()));
    }

    private static Result once(final String operation, final String mode, final Histogram time, final Map<String, Object> fields) {
        return new Result(operation, mode, null, 1e9 / time.getMaxValue(), 1, Latency.fromHistogram(time), null, fields);
    }

    private static <T> FutureTask<T> start(final String name, final Callable<T> work) {
        final FutureTask<T> task = new FutureTask<>(work);
        new Thread(task, name).start();
        return task;
    }

    private static long peakDiskBytes(final Path directory, final SeriesLoad load) throws IOException, InterruptedException {
        long peakBytes = 0;
        for (boolean isLast = false; !isLast; ) {
            isLast = load.awaitAppended(DISK_SAMPLE_MS);
            peakBytes = Math.max(peakBytes, DiskUsage.bytes(directory, ProcessHandle.current().pid()));
        }
        return peakBytes;
    }

    @Override
    public void close() {
        store.close();
    }
}
