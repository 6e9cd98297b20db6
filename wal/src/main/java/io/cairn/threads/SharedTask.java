package io.cairn.threads;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Background work that has a thread only while it runs. Its {@link Step} runs after each {@link #wake}, and after the delay that it last returned.
 * A step may block, because other tasks then get another thread. While the process cannot start one, the tasks of a {@link Kind} take turns.
 *
 * <p>The runs of one task never overlap, and each happens before the next. The thread may differ from run to run. Any thread may call the methods.
 */
public final class SharedTask implements AutoCloseable {
    /** As a step's delay: run again only after {@link #wake}. */
    public static final long NEVER = Long.MAX_VALUE;

    /** A task that is due again within this time keeps its thread, so that busy work is not handed over for each run. */
    private static final long HOLD_MAX_NS = 5_000_000;
    private static final long CLOSE_POLL_NS = 10_000_000;

    /**
     * Each kind has workers of its own. So what blocks in the application never has the last thread that could fsync a log, and no thread has to
     * raise its priority again, which needs privileges.
     */
    public enum Kind {
        /** The work of stores. */
        ENGINE,
        /** The same, at {@link Thread#MIN_PRIORITY}. */
        BACKGROUND,
        /** The application's code, and the calls that it has made. */
        APPLICATION
    }

    /** The work of a task. */
    @FunctionalInterface
    public interface Step {
        /**
         * Returns the nanoseconds until the next run, 0 to run again at once, or {@link #NEVER}. The run may be a sixteenth of that late. A delay of
         * up to 5 ms is a park of the step's thread, so it may end early.
         */
        long run();
    }

    /** This field and the next four belong to {@link SharedThreads}, under its lock. The time of the next run, on that class's clock. */
    long dueNs = NEVER;
    long lastDelayNs = NEVER;
    boolean isQueued;
    SharedTask nextQueued;
    Kind kind = Kind.ENGINE;
    /** True from a wake-up until the next run begins. */
    volatile boolean isWoken;
    volatile boolean isClosed;
    /** The thread that has this task, or null. */
    volatile Thread runner;
    /** Null until {@link #start}. */
    volatile SharedThreads threads;

    private final String name;
    private final Step step;
    private final Consumer<Throwable> errors;
    private final Runnable leaving = () -> SharedThreads.remove(this);
    private ClassLoader contextClassLoader = SharedTask.class.getClassLoader();
    private boolean isOneOff;
    /** The thread that last began to wait in {@link #close}. Any others poll. */
    private volatile Thread closer;

    /**
     * @param name   the name that a thread has while it runs this task.
     * @param errors receives what the step throws. The step then runs again only after {@link #wake}.
     */
    public SharedTask(final String name, final Step step, final Consumer<Throwable> errors) {
        this.name = name;
        this.step = step;
        this.errors = errors;
    }

    /** Runs the work of a call once. The returned task closes itself; closing it earlier cancels the work or waits for it. */
    public static SharedTask runOnce(final String name, final Runnable work, final Consumer<Throwable> errors) {
        final SharedTask task = new SharedTask(name, () -> {
            work.run();
            return NEVER;
        }, errors);
        task.isOneOff = true;
        return task.kind(Kind.APPLICATION).start();
    }

    /** Makes the step run with the caller's context class loader, because it calls the application. Call it before {@link #start}. */
    public SharedTask keepContextClassLoader() {
        contextClassLoader = Thread.currentThread().getContextClassLoader();
        return this;
    }

    /** Replaces {@link Kind#ENGINE}. Call it before {@link #start}. */
    public SharedTask kind(final Kind value) {
        kind = value;
        return this;
    }

    /**
     * Schedules the first run. The shared threads stay until every started task is closed.
     *
     * @throws OutOfMemoryError if its kind has no thread, and none can be started. The task then never runs.
     */
    public SharedTask start() {
        // Loads the class that close() needs, which would fail on a full heap.
        Threads.keepInterrupt(false);
        VirtualThreads.runPinned(() -> SharedThreads.add(this));
        wake();
        return this;
    }

    /**
     * Makes a run begin after this call. It takes no lock and allocates nothing.
     *
     * <p>No wake-up is lost: this method writes {@link #isWoken} and then reads {@link #runner}, and a thread that gives up the task does the
     * reverse.
     */
    public void wake() {
        isWoken = true;
        final Thread running = runner;
        final SharedThreads shared = threads;
        if (running != null) {
            LockSupport.unpark(running);
        } else if (shared != null) {
            shared.wakeTimer();
        }
    }

    /** Returns the step that the current thread runs, or null. */
    public static Step currentStep() {
        final SharedTask task = SharedThreads.currentTask();
        return task == null ? null : task.step;
    }

    /** Returns true if the caller is this task's step. */
    public boolean isCurrent() {
        return runner == Thread.currentThread();
    }

    /** Returns true if the step should return soon, because another task waits for which no thread can be started. Called by the step. */
    public boolean mustYield() {
        return threads.isStarved(kind);
    }

    /** Prevents further runs, and waits for the current one, even if the caller is interrupted. The step itself may call this too. */
    @Override
    public void close() {
        close(NEVER);
    }

    /** Like {@link #close()}, but returns false if the step still runs after the timeout. */
    public boolean close(final long timeoutNs) {
        isClosed = true;
        final boolean hasEnded = isCurrent() || awaitRunner(timeoutNs);
        if (threads != null) {
            VirtualThreads.runPinned(leaving);
            threads.joinIfStopped();
        }
        return hasEnded;
    }

    /** A thread that takes the task sets {@link #runner} and then reads {@link #isClosed}, so it is either awaited or runs nothing. */
    private boolean awaitRunner(final long timeoutNs) {
        closer = Thread.currentThread();
        LockSupport.unpark(runner);
        final long startNs = System.nanoTime();
        boolean wasInterrupted = false;
        for (long waitedNs = 0; runner != null && waitedNs < timeoutNs; waitedNs = System.nanoTime() - startNs) {
            LockSupport.parkNanos(this, Math.min(CLOSE_POLL_NS, timeoutNs - waitedNs));
            wasInterrupted |= Thread.interrupted();
        }
        closer = null;
        Threads.keepInterrupt(wasInterrupted);
        return runner == null;
    }

    /** Gives up the task. Called by its runner. */
    void release() {
        runner = null;
        LockSupport.unpark(closer);
    }

    /** Runs the step for as long as it is busy, and returns its last delay. Called by the task's runner. */
    long runWhileBusy() {
        final Thread thread = Thread.currentThread();
        final String idleName = thread.getName();
        rename(thread, name);
        thread.setContextClassLoader(contextClassLoader);
        long delayNs = 0;
        do {
            pause(delayNs);
            isWoken = false;
            delayNs = isClosed ? NEVER : runStep();
        } while (!isClosed && (delayNs <= HOLD_MAX_NS || isWoken) && !mustYield());
        thread.setContextClassLoader(SharedTask.class.getClassLoader());
        rename(thread, idleName);
        return delayNs;
    }

    private void pause(final long delayNs) {
        // An interrupt would end every park at once, and close the file that the step uses next.
        Thread.interrupted();
        if (delayNs > 0 && !isWoken) {
            LockSupport.parkNanos(this, delayNs);
            Thread.interrupted();
        }
    }

    private long runStep() {
        try {
            return step.run();
        } catch (final Throwable failure) {
            report(failure);
            return NEVER;
        } finally {
            if (isOneOff) {
                close();
            }
        }
    }

    private void report(final Throwable failure) {
        try {
            errors.accept(failure);
        } catch (final Throwable unreported) {
            // Nobody else can be told, and the thread must go on for the other tasks.
        }
    }

    private static void rename(final Thread thread, final String name) {
        try {
            thread.setName(name);
        } catch (final OutOfMemoryError fullHeap) {
            // The name serves only thread dumps.
        }
    }
}
