package io.cairn.bench.pause;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.bench.process.Threads;
import org.agrona.collections.LongArrayList;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Watches one measurement for pauses, as jHiccup does: a thread sleeps for 1 ms at a time, and notes when it wakes late. It also notes what may
 * explain that: a collection, a wait for a processor, or the throttling of a control group. It allocates only when its notes outgrow their array.
 */
public final class PauseDetector implements AutoCloseable {
    /** Shorter delays are the normal inaccuracy of a timer. */
    public static final long LATE_NS_MIN = 500_000;
    static final long SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Reading {@code cpu.stat} can take tens of microseconds, so a thread that is on time does it only now and then. */
    private static final int WAKE_UPS_PER_POLL = 4;
    private static final int FIELDS = 6;
    private static final int NOTES = 8_192;
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(1);
    private static final OperatingSystemMXBean SYSTEM = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    /** The concurrent collectors also count their cycles, which stop no thread. */
    private static final GarbageCollectorMXBean[] COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> !collector.getName().endsWith("Cycles")).toArray(GarbageCollectorMXBean[]::new);

    private final List<CpuLimit> limits;
    /** The fields of each {@link LateWakeUp}, and the position of the limit that throttled it. Owned by the thread until it has ended. */
    private final LongArrayList notes;
    private final long processorBeforeNs = SYSTEM.getProcessCpuTime();
    private final Thread thread;
    private volatile boolean isRunning = true;
    private volatile boolean hasStarted;
    private long startNs;

    private PauseDetector(final boolean isEnabled) {
        limits = isEnabled ? CpuLimit.findAll(Path.of("/")) : List.of();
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
            Throttling throttling = new Throttling(limits)) {
            watch(queued, throttling);
        }
    }

    private void watch(final KernelCounter queued, final Throttling throttling) {
        long queuedBeforeNs = queued.read();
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
            final long throttledNs = isLate || count % WAKE_UPS_PER_POLL == 0 ? throttling.poll() : 0;
            if (isLate || throttledNs > 0) {
                notes.addLong(previousNs + SLEEP_NS);
                notes.addLong(nowNs);
                notes.addLong(queuedNs == KernelCounter.UNKNOWN ? -1 : queuedNs - queuedBeforeNs);
                notes.addLong(throttledNs);
                notes.addLong(collections - collectionsBefore);
                notes.addLong(throttling.limitIndex());
            }
            previousNs = nowNs;
            queuedBeforeNs = queuedNs;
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
        final List<LateWakeUp> wakeUps = new ArrayList<>();
        final Map<LateWakeUp, CpuLimit> causes = new HashMap<>();
        for (int at = 0; at < notes.size(); at += FIELDS) {
            final LateWakeUp wakeUp =
                new LateWakeUp(notes.getLong(at), notes.getLong(at + 1), notes.getLong(at + 2), notes.getLong(at + 3), notes.getLong(at + 4) > 0);
            wakeUps.add(wakeUp);
            if (wakeUp.throttledNs() > 0) {
                causes.put(wakeUp, limits.get((int) notes.getLong(at + 5)));
            }
        }
        return new MachinePauses(startNs, endNs, cores, causes::get, wakeUps);
    }

    @Override
    public void close() {
        isRunning = false;
        if (thread != null) {
            Threads.join(thread, TIMEOUT_NS);
        }
    }
}
