package io.cairn.engine.embedded;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Lets threads that do nothing but write take turns, where callers run the engine and no reply waits for an fsync (concurrency restriction: Dice and
 * Kogan, Euro-Par 2019). Only one of them can run the engine anyway, and moving its working set between cores for each command costs more than the
 * command.
 * <p>
 * Turns begin when most commands find another one in flight. The others then park in the order of their arrival; the first of them watches the
 * thread whose turn it is, and takes over after {@link #TURN_NS}. Once that thread slows down, everybody goes ahead again.
 * This is advice only: commands are correct in any interleaving, so the counters need not be exact. Any thread.
 */
final class WriterTurns {
    private static final long TURN_NS = TimeUnit.MICROSECONDS.toNanos(800);
    private static final long WATCH_NS = TimeUnit.MICROSECONDS.toNanos(200);
    /** A thread that sends commands more slowly has other work, which could run beside the engine. */
    private static final long COMMAND_INTERVAL_MAX_NS = TimeUnit.MICROSECONDS.toNanos(12);
    private static final int COLLISIONS_MIN = 16;

    private final BooleanSupplier isBusy;
    private final ReentrantLock watcher = new ReentrantLock(true);
    /** Null while everybody goes ahead. */
    private volatile Thread holder;
    private volatile int holderCommands;
    private int collisions;

    /** @param isBusy whether a blocking command is in flight, and no asynchronous ones that it would wait for. */
    WriterTurns(final BooleanSupplier isBusy) {
        this.isBusy = isBusy;
    }

    /** Before a blocking command. Waits for at most a turn for each thread that came earlier. */
    void await() {
        final Thread current = holder;
        if (current == null) {
            count(isBusy.getAsBoolean());
        } else if (current == Thread.currentThread()) {
            holderCommands++;
        } else {
            watcher.lock();
            try {
                watch();
            } finally {
                watcher.unlock();
            }
        }
    }

    private void count(final boolean isColliding) {
        if (!isColliding) {
            if (collisions > 0) {
                collisions--;
            }
        } else if (++collisions >= COLLISIONS_MIN) {
            collisions = 0;
            holder = Thread.currentThread();
        }
    }

    private void watch() {
        final long startNs = System.nanoTime();
        final int startCommands = holderCommands;
        while (holder != null) {
            LockSupport.parkNanos(this, WATCH_NS);
            final long elapsedNs = System.nanoTime() - startNs;
            final boolean isSlow = (holderCommands - startCommands) * COMMAND_INTERVAL_MAX_NS < elapsedNs;
            // While the engine is what holds it up, more threads would only add to that.
            if (isSlow && !isBusy.getAsBoolean()) {
                holder = null;
                return;
            }
            if (elapsedNs >= TURN_NS) {
                holder = Thread.currentThread();
                return;
            }
        }
    }
}
