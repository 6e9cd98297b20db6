package io.cairn.engine.large;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** The node of one seed of {@link LongValueModelTest}: its settings, its disk, and its crashes. */
final class ModelledNode implements AutoCloseable {
    private static final long CAPACITY_BYTES = 1L << 40;
    private static final long TICK_NS = 10_000;
    private static final int STEPS_MAX = 5_000_000;

    final SplittableRandom random;
    final Path scratch;
    final Path data;
    final int commitBytesMax;
    final int valueBytesMax;
    /** The longest value that the seed writes. */
    final int longestBytes;
    /** Null while the node is down. */
    Cairn store;

    private final Path root;
    private final Map<String, String> settings = new TreeMap<>();
    private final boolean hasThreads;
    /** Null on real files. */
    private SimulatedStorageIo disk;
    private SimulatedStorageIo image;
    private long nowNs;
    /** The virtual clock advances by this much whenever it is read. */
    private long tickNs = TICK_NS;

    ModelledNode(final long seed, final Path scratch) {
        this.scratch = scratch;
        random = new SplittableRandom(seed);
        disk = seed % 10 == 0 ? null : new SimulatedStorageIo(seed).seedIds(seed).countsOpenFiles(true);
        hasThreads = seed % 20 == 0;
        root = disk == null ? scratch : Path.of("/");
        data = root.resolve("data");
        settings.put("durability", pick("group", "group", "os"));
        settings.put("state.cache.size", pick("1m", "4m", "16m", "256m"));
        settings.put("snapshot.close.timeout", pick("0", "0", "60s"));
        final String limit = disk == null ? "auto" : pick("auto", "auto", "100k", "2m");
        if (!"auto".equals(limit)) {
            settings.put("wal.record.max", limit);
        }
        if (disk != null) {
            settings.put("wal.segment.size", "auto".equals(limit) ? "4m" : "8m");
        }
        commitBytesMax = EngineInternals.conclude(context(data)).commitBytesMax();
        valueBytesMax = EngineInternals.conclude(context(data)).valueBytesMax();
        longestBytes = disk == null ? valueBytesMax : Math.min(valueBytesMax, random.nextInt(4) == 0 ? 9 << 20 : 3 << 20);
    }

    private String pick(final String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    StorageIo io() {
        return disk == null ? new MappedStorageIo() : disk;
    }

    boolean isSimulated() {
        return disk != null;
    }

    long epochMs() {
        return hasThreads ? System.currentTimeMillis() : 1_700_000_000_000L + nowNs / 1_000_000;
    }

    EngineContext context(final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir).failureHandler(Throwable::printStackTrace);
        settings.forEach(context::set);
        return hasThreads ? context :
            context.storageIo(io()).handDriven(random.nextLong()).set("threading.mode", "invoker").clocks(this::epochMs, () -> nowNs += tickNs);
    }

    void open() {
        store = Cairn.open(context(data));
    }

    void stop() {
        final Cairn closing = store;
        store = null;
        CloseHelper.close(closing);
    }

    void step() {
        if (hasThreads) {
            LockSupport.parkNanos(100_000);
        } else {
            store.engine().doWork();
        }
    }

    void await(final CompletableFuture<?> future) {
        for (int steps = 0; !future.isDone(); steps++) {
            assertTrue(steps < STEPS_MAX, "no progress");
            step();
        }
        future.join();
    }

    /** Returns the path of a directory beside the node's, which does not exist. */
    Path cleared(final String name) {
        delete(root.resolve(name));
        return root.resolve(name);
    }

    private void delete(final Path path) {
        if (io().exists(path)) {
            if (!io().isRegularFile(path)) {
                io().list(path).forEach(name -> delete(path.resolve(name)));
            }
            io().delete(path);
        }
    }

    /** Leaves this much free on the simulated disk, or lifts the limit if it is negative. */
    void leaveFree(final long bytes) {
        // A write may wait for space, while its caller waits in real time.
        tickNs = bytes < 0 ? TICK_NS : 50 * TICK_NS;
        disk.capacityBytes(CAPACITY_BYTES);
        if (bytes >= 0) {
            disk.capacityBytes(CAPACITY_BYTES - disk.usableSpaceBytes(data) + bytes);
            // Half of the time the node has measured the free space before the next write.
            for (final long untilNs = nowNs + random.nextInt(2) * 2_000_000_000L; nowNs < untilNs; nowNs += 1_000_000) {
                step();
            }
        }
    }

    /** Chooses a coming disk operation, and keeps what a kill or a power cut would leave just before it. */
    void planCrash() {
        if (disk != null) {
            final long operation = disk.operations() + random.nextInt(1 << random.nextInt(8));
            disk.observer((number, kind, path) -> image = number == operation ? crashImage() : image);
        }
    }

    boolean hasCrashed() {
        return image != null;
    }

    private SimulatedStorageIo crashImage() {
        return "group".equals(settings.get("durability")) && random.nextBoolean() ? disk.afterPowerLoss(random.nextLong()) : disk.afterProcessCrash();
    }

    /** Leaves the node down, with the files of the planned crash, or else of one now. A node with threads is only closed. */
    void crash() {
        if (disk != null) {
            final SimulatedStorageIo left = image == null ? crashImage() : image;
            disk.observer((number, kind, path) -> { });
            stop();
            disk.close();
            disk = left.countsOpenFiles(true);
            image = null;
        } else if (hasThreads) {
            stop();
        } else {
            final Path copy = cleared("image");
            HandDrivenCluster.copy(data, copy);
            stop();
            io().rename(copy, cleared("data"));
        }
    }

    @Override
    public String toString() {
        return (disk != null ? "simulated" : hasThreads ? "files and threads" : "files") + " " + settings;
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(store, image, disk);
    }
}
