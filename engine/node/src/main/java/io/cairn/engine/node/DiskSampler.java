package io.cairn.engine.node;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.space.DiskHolders;
import io.cairn.engine.storage.DirectoryWatch;
import io.cairn.engine.storage.MachineDirectory;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.threads.Threads;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the node's {@link DiskUsage} on a dedicated thread, so that a hung disk does not block the counters and health checks that would report
 * it. Before the first measurement, and with simulated storage, it returns the sizes that the log and the snapshot store track themselves. It also
 * stops the node if its directory disappears.
 *
 * <p>Any thread may read the sizes.
 */
final class DiskSampler {
    private static final String LOG_IDENTITY_FILE = "identity";
    private static final long CHANGING_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long STEADY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /**
     * The pause after a measurement, per {@code stat} call. A call takes a few microseconds, so the thread uses less than 1% of a core however many
     * files there are.
     */
    private static final long PAUSE_PER_STAT_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final NodeSettings settings;
    private final NodeStorage storage;
    private final Path countersFile;
    private final DiskHolders holders;
    private final EngineFailure failure;
    private DiskUsage usage;
    private Thread thread;
    private volatile boolean isRunning;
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
            isRunning = true;
            final Path log = NodeStorage.walDirectory(settings);
            final List<DirectoryWatch> watches =
                List.of(new DirectoryWatch(settings.dataDirectory(), log), new DirectoryWatch(log, log.resolve(LOG_IDENTITY_FILE)));
            thread = Threads.daemon(() -> run(watches), "cairn-disk-usage");
            thread.start();
        }
    }

    /** Takes a final measurement and waits for the sampling thread to exit. */
    void stop() {
        if (thread != null) {
            isRunning = false;
            LockSupport.unpark(thread);
            Threads.joinUninterruptibly(thread);
            thread = null;
        }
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

    private void run(final List<DirectoryWatch> watches) {
        long pauseNs = CHANGING_INTERVAL_NS;
        boolean isLast = false;
        while (!isLast) {
            LockSupport.parkNanos(isRunning ? pauseNs : 0);
            isLast = !isRunning;
            try {
                final long before = totalBytes;
                for (int i = 0; i < watches.size() && !isLast; i++) {
                    final EngineException gone = watches.get(i).check();
                    if (gone != null) {
                        failure.report(gone);
                    }
                }
                measure();
                pauseNs = Math.max(totalBytes == before ? STEADY_INTERVAL_NS : CHANGING_INTERVAL_NS, usage.statCount() * PAUSE_PER_STAT_NS);
            } catch (final OutOfMemoryError ex) {
                // The cached directory tree may be half updated, so the next measurement rebuilds it.
                usage = null;
            }
        }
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
