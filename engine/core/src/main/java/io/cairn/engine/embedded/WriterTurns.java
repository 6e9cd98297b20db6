package io.cairn.engine.embedded;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Lets threads that do nothing but write take turns, where callers run the engine and no reply waits for an fsync (concurrency restriction: Dice and
 * Kogan, Euro-Par 2019). Only one of them can run the engine anyway, and moving its working set between cores for each command costs more than the
 * command.
 * <p>
 * Turns begin when most commands find another one in flight. The others then park in the order of their arrival; the first of them takes over
 * after one turn. Turns grow while their threads keep writing, and shrink quickly when they do not. Then everybody goes ahead again.
 * This is advice only: commands are correct in any interleaving, so the counters need not be exact. Any thread.
 */
final class WriterTurns {
    private static final long TURN_MIN_NS = TimeUnit.MICROSECONDS.toNanos(200);
    /** A time slice of the scheduler. Each turn begins on a core with cold caches, which costs about 150 µs. */
    private static final long TURN_MAX_NS = TimeUnit.MILLISECONDS.toNanos(4);
    /** Many threads share this time, so that their waits do not grow with their number. */
    private static final long ROUND_NS = TimeUnit.MILLISECONDS.toNanos(64);
    private static final int SHRINK_FACTOR = 4;
    /** A thread that sends commands more slowly has other work, which could run beside the engine. */
    private static final long COMMAND_INTERVAL_MAX_NS = TimeUnit.MICROSECONDS.toNanos(12);
    private static final int COLLISIONS_MIN = 16;
    private static final int COMMANDS_PER_CLOCK_READ = 16;
    /** The successor's timer is late by this part of a turn, so that a holder that keeps writing comes first. */
    private static final int GRACE_DIVISOR = 8;

    private final BooleanSupplier isBusy;
    private final ReentrantLock watcher = new ReentrantLock(true);
    /** Null while everybody goes ahead. */
    private volatile Thread holder;
    /** The thread that is next, while it is parked. It publishes the two fields below. */
    private volatile Thread successor;
    private long turnEndNs;
    private int fastCommands;
    private final AtomicInteger holderCommands = new AtomicInteger();
    /** Guarded by the watcher's lock. */
    private long turnNs = TURN_MIN_NS;
    private int collisions;

    /** @param isBusy whether a blocking command is in flight, and no asynchronous ones that it would wait for. */
    WriterTurns(final BooleanSupplier isBusy) {
        this.isBusy = isBusy;
    }

    /** Before a blocking command. Waits for about a turn for each thread that came earlier. */
    void await() {
        final Thread current = holder;
        if (current == null) {
            count(isBusy.getAsBoolean());
        } else if (current != Thread.currentThread() || tryHandOver()) {
            watcher.lock();
            try {
                watch();
            } finally {
                watcher.unlock();
            }
        }
    }

    /**
     * A fast holder ends its turn itself, between two commands. A successor that its timer wakes finds a command in flight, and may take the core
     * from the thread that has to finish it.
     */
    private boolean tryHandOver() {
        final int commands = holderCommands.get() + 1;
        holderCommands.lazySet(commands);
        final Thread next = commands % COMMANDS_PER_CLOCK_READ == 0 ? successor : null;
        if (next == null || commands - fastCommands < 0 || System.nanoTime() - turnEndNs < 0) {
            return false;
        }
        holder = next;
        LockSupport.unpark(next);
        return true;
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
        if (holder == null) {
            return;
        }
        final long startNs = System.nanoTime();
        final int startCommands = holderCommands.get();
        turnEndNs = startNs + turnNs;
        fastCommands = startCommands + (int)(turnNs / COMMAND_INTERVAL_MAX_NS);
        successor = Thread.currentThread();
        LockSupport.parkNanos(this, turnNs + turnNs / GRACE_DIVISOR);
        successor = null;

        // While the engine is what holds the thread up, more threads would only add to that.
        final boolean isSlow = holder != Thread.currentThread() &&
            (holderCommands.get() - startCommands) * COMMAND_INTERVAL_MAX_NS < System.nanoTime() - startNs && !isBusy.getAsBoolean();
        holder = isSlow && turnNs == TURN_MIN_NS ? null : Thread.currentThread();
        final long limitNs = Math.min(TURN_MAX_NS, ROUND_NS / (watcher.getQueueLength() + 1));
        turnNs = Math.max(TURN_MIN_NS, Math.min(limitNs, isSlow ? turnNs / SHRINK_FACTOR : turnNs + TURN_MIN_NS));
    }
}
