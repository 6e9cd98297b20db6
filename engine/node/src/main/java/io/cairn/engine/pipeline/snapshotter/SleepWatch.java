package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.threads.SharedTask;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One task for all sleeping nodes of the process, which looks for what nobody signals: a suspend of the machine, and readers that go to the disk or
 * find damage. It reads only counts of the nodes, so none can block it. Thread-safe.
 */
final class SleepWatch {
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Null while no node is watched. The class's monitor guards this field and {@link #nodes}. */
    private static SleepWatch current;

    private final List<SleepSchedule> nodes = new ArrayList<>();
    private final Position suspendedNs = new Position(0);
    private final SuspendDetector suspends = new SuspendDetector(SuspendDetector.UPTIME, suspendedNs);
    private final SharedTask task = new SharedTask("cairn-sleep", this::step, this::onError);

    private SleepWatch() {
    }

    static synchronized void add(final SleepSchedule node) {
        if (current == null) {
            final SleepWatch watch = new SleepWatch();
            watch.task.start();
            current = watch;
        }
        current.nodes.add(node);
    }

    /** When this returns, the node is no longer read. */
    static void remove(final SleepSchedule node) {
        final SleepWatch last;
        synchronized (SleepWatch.class) {
            last = current;
            if (last == null || !last.nodes.remove(node) || !last.nodes.isEmpty()) {
                return;
            }
            current = null;
        }
        last.task.close();
        last.suspends.close();
    }

    private long step() {
        final long beforeNs = suspendedNs.get();
        suspends.doWork(System.nanoTime());
        synchronized (SleepWatch.class) {
            for (int i = 0; i < nodes.size(); i++) {
                nodes.get(i).wakeIfUsed(suspendedNs.get() != beforeNs);
            }
        }
        return INTERVAL_NS;
    }

    /** The step allocates nothing and does no I/O that can fail. Without it, each node still looks for itself every few seconds. */
    private void onError(final Throwable error) {
        Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), error);
    }
}
