package io.cairn.threads;

import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * Runs jobs after their delays, one at a time and in the order of their times, as a {@code ScheduledThreadPoolExecutor} with one thread does. It
 * uses a {@link SharedTask}, which it closes soon after the last job has run or was cancelled. So an empty schedule keeps no thread alive, and need
 * not be closed. Thread-safe.
 */
public final class TaskSchedule implements AutoCloseable {
    /**
     * For the timeouts of all stores, whose jobs must not block. The JDK's timer for futures would never end, and would keep the class loader of
     * its first caller.
     */
    public static final TaskSchedule TIMEOUTS = new TaskSchedule("cairn-timeouts", SharedTask.Kind.APPLICATION, TaskSchedule.class.getClassLoader());

    /** A schedule that is in use looks at its jobs this often. Jobs that are cancelled in time then wake no thread. */
    private static final long LINGER_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** About 73 years, so that the difference of two times cannot overflow. */
    private static final long DELAY_MAX_NS = Long.MAX_VALUE / 4;
    /** A task's run may be this fraction of its delay late, so the schedule asks for that much less. */
    private static final int SLACK_DIVISOR = 16;

    private final String name;
    private final SharedTask.Kind kind;
    private final ClassLoader contextClassLoader;
    /** Its monitor guards it and all mutable fields. The engine needs that too, so a virtual thread enters it pinned. */
    private final TreeSet<Job> jobs = new TreeSet<>();
    /** Null while the schedule is unused. */
    private SharedTask task;
    /** The task runs by this time, without a wake-up. */
    private long nextRunNs;
    private long jobCount;
    private long seenJobCount;
    private boolean isClosed;

    /** @param name the name that a thread has while it runs a job. */
    public TaskSchedule(final String name, final SharedTask.Kind kind, final ClassLoader contextClassLoader) {
        this.name = name;
        this.kind = kind;
        this.contextClassLoader = contextClassLoader;
    }

    private final class Job extends FutureTask<Void> implements Comparable<Job> {
        private final long dueNs;
        private long number;

        Job(final Runnable work, final long dueNs) {
            super(work, null);
            this.dueNs = dueNs;
        }

        @Override
        public int compareTo(final Job other) {
            return dueNs == other.dueNs ? Long.compare(number, other.number) : Long.signum(dueNs - other.dueNs);
        }

        @Override
        protected void done() {
            if (isCancelled()) {
                VirtualThreads.runPinned(() -> remove(this));
            }
        }
    }

    /**
     * Adds a job, or discards it if the schedule is closed.
     *
     * @return cancels the job, and holds what it throws.
     * @throws OutOfMemoryError if the job cannot be added; it then never runs.
     */
    public Future<?> schedule(final Runnable work, final long delayNs) {
        final Job job = new Job(work, System.nanoTime() + Math.max(0, Math.min(DELAY_MAX_NS, delayNs)));
        VirtualThreads.runPinned(() -> add(job));
        return job;
    }

    private void add(final Job job) {
        synchronized (jobs) {
            if (isClosed) {
                return;
            }
            if (task == null) {
                task = new SharedTask(name, this::run, Threads::reportUncaught).kind(kind).start();
            } else if (job.dueNs - nextRunNs < 0) {
                task.wake();
            }
            job.number = ++jobCount;
            jobs.add(job);
        }
    }

    private void remove(final Job job) {
        synchronized (jobs) {
            if (jobs.remove(job) && jobs.isEmpty() && nextRunNs - System.nanoTime() > LINGER_NS) {
                task.wake();
            }
        }
    }

    private long run() {
        final Job due;
        final SharedTask own;
        synchronized (jobs) {
            final long nowNs = System.nanoTime();
            final long leftNs = jobs.isEmpty() ? DELAY_MAX_NS : jobs.first().dueNs - nowNs;
            final boolean isInUse = seenJobCount != jobCount && !isClosed;
            if (leftNs > 0 && (isInUse || !jobs.isEmpty())) {
                seenJobCount = jobCount;
                final long delayNs = isInUse ? Math.min(LINGER_NS, leftNs) : leftNs;
                nextRunNs = nowNs + delayNs;
                return delayNs - delayNs / SLACK_DIVISOR;
            }
            nextRunNs = nowNs;
            due = jobs.isEmpty() ? null : jobs.first();
            own = task;
            if (due == null) {
                task = null;
            } else {
                jobs.remove(due);
            }
        }
        if (due == null) {
            own.close();
            return SharedTask.NEVER;
        }
        Thread.currentThread().setContextClassLoader(contextClassLoader);
        due.run();
        return 0;
    }

    /** Discards the jobs that are not due yet, and all later ones. The others still run. It does not wait. */
    @Override
    public void close() {
        synchronized (jobs) {
            isClosed = true;
            final long nowNs = System.nanoTime();
            while (!jobs.isEmpty() && jobs.last().dueNs - nowNs > 0) {
                jobs.remove(jobs.last());
            }
            if (task != null) {
                task.wake();
            }
        }
    }
}
