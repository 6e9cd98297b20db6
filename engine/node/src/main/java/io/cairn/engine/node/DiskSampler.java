package io.cairn.engine.node;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.space.DiskHolders;
import io.cairn.engine.storage.DirectoryWatch;
import io.cairn.engine.storage.MachineDirectory;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures the node's {@link DiskUsage} in a task of its own, so that a hung disk does not block the counters and health checks that would report
 * it. Before the first measurement, and with simulated storage, it returns the sizes that the log and the snapshot store track themselves. It also
 * stops the node if its directory disappears.
 *
 * <p>Any thread may read the sizes.
 */
final class DiskSampler {
    private static final String LOG_IDENTITY_FILE = "identity";
    private static final long CHANGING_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long STEADY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** A node counts as idle after this time without activity. */
    private static final long ACTIVE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long IDLE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
    /** An idle node's directories are checked at each run, but measured only this often: nothing but foreign files can change their size. */
    private static final long IDLE_MEASURE_NS = TimeUnit.SECONDS.toNanos(30);
    /**
     * The pause after a measurement, per {@code stat} call. A call takes a few microseconds, so the task uses less than 1% of a core however many
     * files there are.
     */
    private static final long PAUSE_PER_STAT_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final NodeSettings settings;
    private final NodeStorage storage;
    private final Path countersFile;
    private final DiskHolders holders;
    private final EngineFailure failure;
    private DiskUsage usage;
    private boolean hasBegun;
    private long measuredNs;
    private SharedTask task;
    private volatile long activeNs = System.nanoTime();
    /** True if the task has to be woken by the next activity. */
    private volatile boolean isIdle;
    private volatile boolean isMeasured;
    private volatile long snapshotBytes;
    private volatile long logBytes;
    private volatile long totalBytes;

    DiskSampler(
        final NodeSettings settings, final NodeStorage storage, final Path countersFile, final DiskHolders holders,
        final EngineFailure failure) {
        this.holders = holders;
        this.failure = failure;
        this.settings = settings;
        this.storage = storage;
        this.countersFile = countersFile;
    }

    void start() {
        if (settings.storageIo().isSystem()) {
            final Path log = NodeStorage.walDirectory(settings);
            final List<DirectoryWatch> watches =
                List.of(new DirectoryWatch(settings.dataDirectory(), log), new DirectoryWatch(log, log.resolve(LOG_IDENTITY_FILE)));
            // The application's failure handler inherits the class loader.
            task = new SharedTask("cairn-disk-usage", () -> run(watches), Threads::reportUncaught).keepContextClassLoader();
            task.start();
        }
    }

    /** Ends an idle pause. It does not block. */
    void onActivity(final long nowNs) {
        activeNs = nowNs;
        if (isIdle) {
            task.wake();
        }
    }

    /** Waits for the task, and takes a final measurement. */
    void stop() {
        if (task != null) {
            task.close();
            task = null;
            try {
                measure();
            } catch (final RuntimeException | OutOfMemoryError ex) {
                // The counters keep the last measurement.
            }
        }
    }

    /** Returns the total of the last measurement, or 0 before the first. */
    long measuredBytes() {
        return totalBytes;
    }

    long snapshotBytes() {
        return isMeasured ? snapshotBytes : storage.snapshots().allBytes();
    }

    long logBytes() {
        return isMeasured ? logBytes : storage.log().diskBytes();
    }

    long totalBytes() {
        return isMeasured ? totalBytes : snapshotBytes() + logBytes();
    }

    private long run(final List<DirectoryWatch> watches) {
        // The launch needs the processor and the disk more.
        if (!hasBegun) {
            hasBegun = true;
            return CHANGING_INTERVAL_NS;
        }
        final long before = totalBytes;
        try {
            for (int i = 0; i < watches.size(); i++) {
                final EngineException gone = watches.get(i).check();
                if (gone != null) {
                    failure.report(gone);
                }
            }
            final long nowNs = System.nanoTime();
            if (usage == null || !isIdle || activeNs - measuredNs > 0 || nowNs - measuredNs >= IDLE_MEASURE_NS) {
                measuredNs = nowNs;
                measure();
            }
        } catch (final OutOfMemoryError ex) {
            // The cached directory tree may be half updated, so the next measurement rebuilds it.
            usage = null;
            return STEADY_INTERVAL_NS;
        }
        // Set before activeNs is read: either this run sees new activity, or onActivity sees the flag.
        isIdle = true;
        isIdle = totalBytes == before && System.nanoTime() - activeNs >= ACTIVE_NS;
        final long pauseNs = isIdle ? IDLE_INTERVAL_NS : totalBytes == before ? STEADY_INTERVAL_NS : CHANGING_INTERVAL_NS;
        return Math.max(pauseNs, usage.statCount() * PAUSE_PER_STAT_NS);
    }

    private void measure() {
        if (usage == null) {
            final Path data = settings.dataDirectory();
            final List<Path> others = new ArrayList<>(List.of(data, countersFile));
            final MachineDirectory machine = storage.state().machineDirectory();
            if (machine != null && !settings.storageIo().haveSeparateSpace(machine.path(), storage.snapshotDirectory())) {
                others.add(machine.path());
            }
            usage = new DiskUsage(storage.snapshotDirectory(), NodeStorage.walDirectory(settings), others);
        }
        usage.measure(System.nanoTime());
        snapshotBytes = usage.snapshotBytes();
        logBytes = usage.logBytes();
        totalBytes = usage.totalBytes();
        holders.unlistedBytes = totalBytes - snapshotBytes - logBytes + usage.damagedBytes();
        isMeasured = true;
    }
}
