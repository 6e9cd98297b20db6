package io.cairn.engine.memory;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.disk.ForwardingStorageIo;

import java.nio.file.Path;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Uses a store whose cache a busy store has taken, although it needs only a small part of the budget. Arguments: the mode and a directory. The modes
 * are {@code stream}, and {@code slow} and {@code failing} for its snapshots.
 */
final class QuietStoreProgram {
    private static final int QUIET_ROWS = 5_000;
    private static final int BUSY_ROWS = 70_000;
    private static final int BATCH_ROWS = 100;
    private static final int LATER_PUTS = 200;
    private static final long LEFT_BYTES = 3 << 20;
    private static final long TIMEOUT_S = 60;

    private final Cairn quiet;
    private final TypedTable<Long, byte[]> table;
    private final TypedTable<Long, byte[]> busy;
    private final Path root;
    private volatile Consumer<Path> onSnapshotFile = path -> { };

    private QuietStoreProgram(final Path root) {
        this.root = root;
        busy = tableOf(Cairn.open(context("busy")));
        final MappedStorageIo disk = new MappedStorageIo();
        quiet = Cairn.open(context("quiet").storageIo(new ForwardingStorageIo(disk) {
            @Override
            public StorageFile open(final Path path, final OpenMode mode) {
                if (mode != OpenMode.READ && path.startsWith(root.resolve("quiet/snapshots"))) {
                    onSnapshotFile.accept(path);
                }
                return disk.open(path, mode);
            }
        }));
        table = tableOf(quiet);
        load(table, 0, QUIET_ROWS);
    }

    public static void main(final String[] arguments) {
        try {
            final QuietStoreProgram program = new QuietStoreProgram(Path.of(arguments[1]));
            switch (arguments[0]) {
                case "stream" -> program.readStream();
                case "slow" -> program.writeBesideSlowSnapshot();
                default -> program.writeWhileSnapshotsFail();
            }
        } catch (final RuntimeException ex) {
            System.out.println(ex);
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private EngineContext context(final String name) {
        return new EngineContext().dataDirectory(root.resolve(name)).set("durability", "os").set("snapshot.trigger.idle", "0");
    }

    private static TypedTable<Long, byte[]> tableOf(final Cairn store) {
        return store.table("rows", KeyCodec.LONG, Codec.BYTES);
    }

    private static void load(final TypedTable<Long, byte[]> target, final long from, final long until) {
        for (long first = from; first < until; first += BATCH_ROWS) {
            target.putAll(LongStream.range(first, first + BATCH_ROWS).mapToObj(key -> Map.entry(key, new byte[1_000])).toList());
        }
    }

    /** Keeps the other store busy until the quiet one has less capacity than it has changed, and the condition is true. */
    private void loseCache(final BooleanSupplier isReady) {
        final PageCache cache = EngineInternals.storage(quiet.engine()).cache();
        final long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_S);
        for (long rows = 0; cache.capacityBytes() > LEFT_BYTES || !isReady.getAsBoolean(); rows += BATCH_ROWS) {
            if (System.nanoTime() - deadlineNs > 0) {
                throw new IllegalStateException("the quiet store keeps " + cache.capacityBytes() + " bytes");
            }
            load(busy, rows % BUSY_ROWS, rows % BUSY_ROWS + BATCH_ROWS);
        }
    }

    private void putLater() {
        for (long i = 0; i < LATER_PUTS; i++) {
            table.put(QUIET_ROWS + i, new byte[1_000]);
        }
    }

    private void readStream() {
        final Iterator<Map.Entry<Long, byte[]>> rows = table.stream(KeyRange.all()).iterator();
        rows.next();
        load(table, 0, QUIET_ROWS);
        loseCache(() -> true);
        putLater();
        int count = 1;
        for (; rows.hasNext(); rows.next()) {
            count++;
        }
        if (count != QUIET_ROWS) {
            throw new IllegalStateException("the stream had " + count + " rows");
        }
    }

    private void writeBesideSlowSnapshot() {
        final CompletableFuture<Void> never = new CompletableFuture<Void>().completeOnTimeout(null, 2 * TIMEOUT_S, TimeUnit.SECONDS);
        onSnapshotFile = path -> never.join();
        loseCache(() -> true);
        putLater();
        final long stalledNs = EngineInternals.positions(quiet.engine()).stalls.totalNs(StallCause.CACHE);
        if (stalledNs > 0) {
            throw new IllegalStateException("the puts waited for the cache for " + stalledNs + " ns");
        }
    }

    private void writeWhileSnapshotsFail() {
        onSnapshotFile = path -> {
            throw new StorageException(StorageException.Kind.IO, path, "the volume is away");
        };
        loseCache(() -> EngineInternals.positions(quiet.engine()).snapshotsFailing.get() != 0);
        putLater();
    }
}
