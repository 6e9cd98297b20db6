package io.cairn.engine.node;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.snapshotter.SuspendDetector;
import io.cairn.telemetry.FlightRecording;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import org.agrona.CloseHelper;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Looks at every node of the process, so that the monitor of an idle node need not run and no request has to wake it. It looks ten times a second
 * at a node that is awake, and twice at one that sleeps, whose reads signal nobody. One task does this for all nodes, from the first {@link #add} to
 * the last {@link #remove}. Thread-safe.
 */
final class ActivityScan {
    static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long ASLEEP_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Its monitor guards it and changes to the other fields, and is held during a scan. */
    private static final List<Node> NODES = new ArrayList<>();
    private static final Position SUSPENDED_NS = new Position(0);
    private static volatile SharedTask task;
    /** Null while there is no task. */
    private static SuspendDetector suspends;
    /** When the sleeping nodes were last scanned. */
    private static long fullScanNs = System.nanoTime();

    private ActivityScan() {
    }

    interface Node {
        /** Returns true if the node sleeps and has no readers. Whatever ends its sleep must call {@link ActivityScan#wake}. */
        boolean isAsleep(long nowNs);

        /** Wakes the node's monitor if it has work. It must touch no file and take no lock, because all other nodes would wait too. */
        void scan();

        /** Ends the node's sleep, because its timers did not run while the machine was suspended. */
        void onSuspend();

        /** Records an error of the process that stops no node. */
        void onError(Throwable error);
    }

    static void add(final Node node) {
        synchronized (NODES) {
            if (task == null) {
                task = new SharedTask("cairn-activity", ActivityScan::run, Threads::reportUncaught).start();
                SUSPENDED_NS.set(0);
                suspends = new SuspendDetector(SuspendDetector.UPTIME, SUSPENDED_NS);
            }
            NODES.add(node);
        }
        wake();
    }

    /** Starts a scan soon. It takes no lock and allocates nothing. */
    static void wake() {
        final SharedTask running = task;
        if (running != null) {
            running.wake();
        }
    }

    /** The node is not scanned after this returns. */
    static void remove(final Node node) {
        final SharedTask ended;
        synchronized (NODES) {
            NODES.remove(node);
            ended = NODES.isEmpty() ? task : null;
            if (NODES.isEmpty()) {
                task = null;
                CloseHelper.close(suspends);
                suspends = null;
            }
        }
        if (ended != null) {
            ended.close();
        }
    }

    private static long run() {
        try {
            final boolean isAnyAwake = scan(System.nanoTime());
            pollRecording();
            return isAnyAwake ? INTERVAL_NS : ASLEEP_INTERVAL_NS;
        } catch (final OutOfMemoryError ex) {
            // Survive a temporary lack of heap. The next scan tries again.
            return INTERVAL_NS;
        }
    }

    /** Returns true if a node is awake. */
    private static boolean scan(final long nowNs) {
        synchronized (NODES) {
            final boolean isFull = nowNs - fullScanNs > ASLEEP_INTERVAL_NS - INTERVAL_NS;
            fullScanNs = isFull ? nowNs : fullScanNs;
            final boolean wasSuspended = wasSuspended();
            boolean isAnyAwake = false;
            for (int i = 0; i < NODES.size(); i++) {
                final Node node = NODES.get(i);
                if (wasSuspended) {
                    node.onSuspend();
                }
                if (isFull || !node.isAsleep(nowNs)) {
                    node.scan();
                    isAnyAwake |= !node.isAsleep(nowNs);
                }
            }
            return isAnyAwake;
        }
    }

    private static boolean wasSuspended() {
        final long beforeNs = SUSPENDED_NS.get();
        if (suspends != null) {
            suspends.doWork(System.nanoTime());
        }
        return SUSPENDED_NS.get() != beforeNs;
    }

    private static void pollRecording() {
        try {
            FlightRecording.poll();
        } catch (final IllegalStateException ex) {
            synchronized (NODES) {
                NODES.forEach(node -> SharedTask.runOnce("cairn-monitor", () -> node.onError(ex), Threads::reportUncaught));
            }
        }
    }
}
