package io.cairn.bench.pause;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.bench.process.Threads;
import org.agrona.collections.LongArrayList;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Watches one measurement for pauses, as jHiccup does: a thread sleeps for 1 ms at a time, and notes when it wakes late. It also notes what may
 * explain that: a collection, a wait for a processor, or the throttling of its control group. It allocates only when its notes outgrow their array.
 */
public final class PauseDetector implements AutoCloseable {
    /** Shorter delays are the normal inaccuracy of a timer. */
    public static final long LATE_NS_MIN = 500_000;
    static final long SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Reading {@code cpu.stat} can take tens of microseconds, so a thread that is on time does it only now and then. */
    private static final int WAKE_UPS_PER_POLL = 4;
    private static final int FIELDS = 5;
    private static final int NOTES = 8_192;
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(1);
    private static final OperatingSystemMXBean SYSTEM = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    /** The concurrent collectors also count their cycles, which stop no thread. */
    private static final GarbageCollectorMXBean[] COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> !collector.getName().endsWith("Cycles")).toArray(GarbageCollectorMXBean[]::new);

    /** Null if the process has no CPU limit. */
    private final CpuLimit limit;
    /** The fields of each {@link LateWakeUp}. Owned by the thread until it has ended. */
    private final LongArrayList notes;
    private final long processorBeforeNs = SYSTEM.getProcessCpuTime();
    private final Thread thread;
    private volatile boolean isRunning = true;
    private volatile boolean hasStarted;
    private long startNs;

    private PauseDetector(final boolean isEnabled) {
        limit = isEnabled ? CpuLimit.find(Path.of("/")) : null;
        notes = new LongArrayList(isEnabled ? FIELDS * NOTES : 0, LongArrayList.DEFAULT_NULL_VALUE);
        thread = isEnabled ? Threads.startDaemon("pause-detector", this::run) : null;
    }

    /** Returns once the thread is watching. */
    public static PauseDetector start() {
        return startIf(true);
    }

    /** Like {@link #start}, or returns a detector without a thread, which stops with {@link MachinePauses#UNKNOWN}. */
    public static PauseDetector startIf(final boolean isEnabled) {
        final PauseDetector detector = new PauseDetector(isEnabled);
        if (isEnabled && !Threads.await(TIMEOUT_NS, SLEEP_NS / 10, () -> detector.hasStarted)) {
            throw new IllegalStateException("the pause detector did not start within a minute");
        }
        return detector;
    }

    private void run() {
        try (KernelCounter queued = new KernelCounter(Path.of("/proc/thread-self/schedstat"), " ");
            KernelCounter throttled = limit == null ? null : limit.openThrottledTime()) {
            watch(queued, throttled);
        }
    }

    private void watch(final KernelCounter queued, final KernelCounter throttled) {
        long queuedBeforeNs = queued.read();
        long throttledBefore = throttled == null ? 0 : throttled.read();
        long collectionsBefore = collections();
        long previousNs = System.nanoTime();
        startNs = previousNs;
        hasStarted = true;
        for (long count = 0; isRunning; count++) {
            LockSupport.parkNanos(SLEEP_NS);
            final long nowNs = System.nanoTime();
            final long queuedNs = queued.read();
            final long collections = collections();
            final boolean isLate = nowNs - previousNs - SLEEP_NS >= LATE_NS_MIN;
            final boolean isPollDue = throttled != null && (isLate || count % WAKE_UPS_PER_POLL == 0);
            final long throttledNow = isPollDue ? Math.max(throttledBefore, throttled.read()) : throttledBefore;
            if (isLate || throttledNow > throttledBefore) {
                notes.addLong(previousNs + SLEEP_NS);
                notes.addLong(nowNs);
                notes.addLong(queuedNs == KernelCounter.UNKNOWN ? -1 : queuedNs - queuedBeforeNs);
                notes.addLong(throttledNow - throttledBefore);
                notes.addLong(collections - collectionsBefore);
            }
            previousNs = nowNs;
            queuedBeforeNs = queuedNs;
            throttledBefore = throttledNow;
            collectionsBefore = collections;
        }
    }

    private static long collections() {
        long count = 0;
        for (final GarbageCollectorMXBean collector : COLLECTORS) {
            count += collector.getCollectionCount();
        }
        return count;
    }

    /** Ends the watch, and returns what it has found. */
    public MachinePauses stop() {
        close();
        if (thread == null) {
            return MachinePauses.UNKNOWN;
        }
        final long endNs = System.nanoTime();
        final double cores = (double) (SYSTEM.getProcessCpuTime() - processorBeforeNs) / (endNs - startNs);
        final long unitNs = limit == null ? 0 : limit.throttledUnitNs();
        final List<LateWakeUp> wakeUps = new ArrayList<>();
        for (int at = 0; at < notes.size(); at += FIELDS) {
            wakeUps.add(new LateWakeUp(
                notes.getLong(at), notes.getLong(at + 1), notes.getLong(at + 2), unitNs * notes.getLong(at + 3), notes.getLong(at + 4) > 0));
        }
        return new MachinePauses(startNs, endNs, cores, limit, wakeUps);
    }

    @Override
    public void close() {
        isRunning = false;
        if (thread != null) {
            Threads.join(thread, TIMEOUT_NS);
        }
    }
}
