package io.cairn.engine.node;

import io.cairn.telemetry.FlightRecording;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Looks at every node of the process ten times a second, so that the monitor of an idle node can sleep and no request has to wake it. One task does
 * this for all nodes, from the first {@link #add} to the last {@link #remove}. Thread-safe.
 */
final class ActivityScan {
    static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Its monitor guards it and {@link #task}, and is held during a scan. */
    private static final List<Node> NODES = new ArrayList<>();
    private static SharedTask task;

    private ActivityScan() {
    }

    interface Node {
        /** Wakes the node's monitor if it has work. It must touch no file and take no lock, because all other nodes would wait too. */
        void scan();

        /** Records an error of the process that stops no node. */
        void onError(Throwable error);
    }

    static void add(final Node node) {
        synchronized (NODES) {
            task = task == null ? new SharedTask("cairn-activity", ActivityScan::run, Threads::reportUncaught).start() : task;
            NODES.add(node);
        }
    }

    /** The node is not scanned after this returns. */
    static void remove(final Node node) {
        final SharedTask ended;
        synchronized (NODES) {
            NODES.remove(node);
            ended = NODES.isEmpty() ? task : null;
            task = NODES.isEmpty() ? null : task;
        }
        if (ended != null) {
            ended.close();
        }
    }

    private static long run() {
        try {
            synchronized (NODES) {
                for (int i = 0; i < NODES.size(); i++) {
                    NODES.get(i).scan();
                }
            }
            pollRecording();
        } catch (final OutOfMemoryError ex) {
            // Survive a temporary lack of heap. The next scan tries again.
        }
        return INTERVAL_NS;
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
