package io.cairn.threads;

import java.security.PrivilegedAction;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The threads that run every {@link SharedTask} of the process: a timer, which finds the tasks that are due, and the workers, which run them. An
 * instance lives from the start of the first task until the last one is closed.
 *
 * <p>One worker runs the due tasks in turn. The timer adds another whenever none has been taken for {@link #STALL_NS}, so a task that blocks delays
 * the others only by that long, and many short tasks need few threads. If that fails, the busy tasks give up their workers after each step.
 *
 * <p>{@link #LOCK} guards all mutable fields. Only starting a task or a thread allocates, so the tasks go on when the heap is full.
 */
final class SharedThreads {
    private static final long STALL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long START_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long KEEP_ALIVE_NS = TimeUnit.SECONDS.toNanos(3);
    /** An older worker ends when it has nothing to do, and so drops what the application's code has left in its thread-locals. */
    private static final long AGE_MAX_NS = TimeUnit.MINUTES.toNanos(1);
    /** A delay is rounded up by at most its 16th, to a grid that all tasks have in common, so that one wake-up of the timer serves many. */
    private static final int SLACK_DIVISOR = 16;
    /** Before this release, a new thread keeps the protection domains, and so the class loaders, of all code on its creator's stack. */
    private static final int JDK_WITHOUT_ACCESS_CONTEXT = 24;
    private static final long ORIGIN_NS = System.nanoTime();
    private static final Object LOCK = new Object();

    /** Null while no task is open. */
    private static SharedThreads current;

    private final Thread timer = newThread(this::runTimer, "cairn-timer", Thread.NORM_PRIORITY);
    private final List<SharedTask> tasks = new ArrayList<>();
    /** No longer changes once {@link #isStopped} is set. */
    private final List<Worker> workers = new ArrayList<>();
    private final Lane engine = new Lane(Thread.NORM_PRIORITY);
    private final Lane background = new Lane(Thread.MIN_PRIORITY);
    private final Lane application = new Lane(Thread.NORM_PRIORITY);
    /** When the timer looks at the tasks next, unless it is woken. */
    private long timerDueNs;
    private volatile boolean isStopped;

    private SharedThreads() {
    }

    static void add(final SharedTask task) {
        synchronized (LOCK) {
            if (task.isClosed || task.threads != null) {
                return;
            }
            final SharedThreads threads = current == null ? new SharedThreads() : current;
            try {
                // The first callback or lease may come when no thread can be started.
                threads.application.requireWorker();
                threads.laneOf(task.kind).requireWorker();
                threads.tasks.add(task);
                if (current == null) {
                    threads.timer.start();
                    current = threads;
                }
            } finally {
                if (current == null) {
                    threads.isStopped = true;
                    threads.wakeWorkers();
                }
            }
            task.threads = threads;
        }
    }

    private Lane laneOf(final SharedTask.Kind kind) {
        return kind == SharedTask.Kind.ENGINE ? engine : kind == SharedTask.Kind.BACKGROUND ? background : application;
    }

    boolean isStarved(final SharedTask.Kind kind) {
        return laneOf(kind).isStarved;
    }

    static void remove(final SharedTask task) {
        synchronized (LOCK) {
            final SharedThreads threads = task.threads;
            if (threads.tasks.remove(task) && threads.tasks.isEmpty()) {
                threads.isStopped = true;
                current = null;
            }
        }
    }

    /** If the last task is closed, ends the threads. It waits for all but those that are still in a step, which end after it. */
    void joinIfStopped() {
        if (!isStopped) {
            return;
        }
        wakeTimer();
        wakeWorkers();
        if (timer != Thread.currentThread()) {
            Threads.joinUninterruptibly(timer);
        }
        for (int i = 0; i < workers.size(); i++) {
            final Worker worker = workers.get(i);
            if (worker.task == null) {
                Threads.joinUninterruptibly(worker.thread);
            }
        }
    }

    private void wakeWorkers() {
        for (int i = 0; i < workers.size(); i++) {
            LockSupport.unpark(workers.get(i).thread);
        }
    }

    void wakeTimer() {
        LockSupport.unpark(timer);
    }

    private void runTimer() {
        while (!isStopped) {
            Thread.interrupted();
            final long dueNs;
            synchronized (LOCK) {
                final long nowNs = nowNs();
                dueNs = isStopped ? nowNs : Math.min(queueDueTasks(nowNs), dispatch(nowNs));
                timerDueNs = dueNs;
            }
            if (dueNs == SharedTask.NEVER) {
                LockSupport.park(this);
            } else {
                LockSupport.parkNanos(this, dueNs - nowNs());
            }
        }
    }

    private long dispatch(final long nowNs) {
        return Math.min(engine.dispatch(nowNs), Math.min(application.dispatch(nowNs), background.dispatch(nowNs)));
    }

    /** Returns when the next task is due. A task is expected to repeat its last delay, so that the end of its run need not wake the timer. */
    private long queueDueTasks(final long nowNs) {
        long nextNs = SharedTask.NEVER;
        for (int i = 0; i < tasks.size(); i++) {
            final SharedTask task = tasks.get(i);
            final boolean isWaiting = !task.isQueued && task.runner == null && !task.isClosed;
            if (isWaiting && (task.isWoken || task.dueNs <= nowNs)) {
                laneOf(task.kind).enqueue(task);
                task.dueNs = dueNs(nowNs, task.lastDelayNs);
            }
            if (task.dueNs > nowNs) {
                nextNs = Math.min(nextNs, task.dueNs);
            }
        }
        return nextNs;
    }

    private static long nowNs() {
        return System.nanoTime() - ORIGIN_NS;
    }

    private static long dueNs(final long nowNs, final long delayNs) {
        if (delayNs > SharedTask.NEVER / 2) {
            return SharedTask.NEVER;
        }
        final long gridNs = Long.highestOneBit(Math.max(1, delayNs / SLACK_DIVISOR));
        return (nowNs + delayNs + gridNs - 1) / gridNs * gridNs;
    }

    /** Returns a thread that has nothing of its creator's: no thread group, thread-local, class loader or access control context. */
    @SuppressWarnings("removal") // Nothing else cuts off the access control context.
    private static Thread newThread(final Runnable body, final String name, final int priority) {
        final PrivilegedAction<Thread> creation = () -> {
            ThreadGroup root = Thread.currentThread().getThreadGroup();
            while (root.getParent() != null) {
                root = root.getParent();
            }
            final Thread thread = new SharedThread(root, body, name);
            thread.setContextClassLoader(SharedThreads.class.getClassLoader());
            thread.setDaemon(true);
            thread.setPriority(priority);
            return thread;
        };
        return Runtime.version().feature() < JDK_WITHOUT_ACCESS_CONTEXT ? java.security.AccessController.doPrivileged(creation) : creation.run();
    }

    /** Returns the task that the current thread runs, or null. */
    static SharedTask currentTask() {
        return Thread.currentThread() instanceof SharedThread thread && thread.body instanceof Worker worker ? worker.task : null;
    }

    private static final class SharedThread extends Thread {
        private final Runnable body;

        SharedThread(final ThreadGroup group, final Runnable body, final String name) {
            super(group, body, name, 0, false);
            this.body = body;
        }
    }

    /** The due tasks of one kind, oldest first, and the rule for giving them workers. */
    private final class Lane {
        private final int priority;
        private SharedTask head;
        private SharedTask tail;
        private int workerCount;
        private int busyCount;
        /** From this time on, a waiting task gets a further worker. */
        private long stalledNs;
        /** No thread is started before this time, because the last start failed. */
        private long retryNs;
        /** True from when the oldest task gets no worker until it has one. */
        private volatile boolean isStarved;

        Lane(final int priority) {
            this.priority = priority;
        }

        void enqueue(final SharedTask task) {
            task.isQueued = true;
            if (head == null) {
                head = task;
            } else {
                tail.nextQueued = task;
            }
            tail = task;
        }

        /** Gives the oldest task a worker if it needs one. Returns when to look again. */
        long dispatch(final long nowNs) {
            if (head != null && (busyCount == 0 || nowNs >= stalledNs)) {
                final Worker worker = findOrStartWorker(nowNs);
                if (worker == null) {
                    isStarved = true;
                    return retryNs;
                }
                assign(worker, nowNs);
                LockSupport.unpark(worker.thread);
            }
            return head == null ? SharedTask.NEVER : stalledNs;
        }

        void assign(final Worker worker, final long nowNs) {
            final SharedTask task = head;
            head = task.nextQueued;
            tail = head == null ? null : tail;
            task.nextQueued = null;
            task.isQueued = false;
            task.runner = worker.thread;
            worker.task = task;
            busyCount++;
            stalledNs = nowNs + STALL_NS;
            if (isStarved) {
                isStarved = false;
                // It would not look at the next task before retryNs.
                wakeTimer();
            }
        }

        /** Prefers the oldest idle worker, so that the others time out. Returns null if no thread can be started. */
        private Worker findOrStartWorker(final long nowNs) {
            for (int i = 0; i < workers.size(); i++) {
                final Worker worker = workers.get(i);
                if (worker.lane == this && worker.task == null) {
                    return worker;
                }
            }
            return tryStartWorker(nowNs);
        }

        void requireWorker() {
            if (workerCount == 0) {
                startWorker(nowNs());
            }
        }

        Worker tryStartWorker(final long nowNs) {
            try {
                return nowNs < retryNs ? null : startWorker(nowNs);
            } catch (final OutOfMemoryError | RuntimeException noThread) {
                retryNs = nowNs + START_RETRY_NS;
                return null;
            }
        }

        private Worker startWorker(final long nowNs) {
            final Worker worker = new Worker(this, nowNs);
            workers.add(worker);
            try {
                worker.thread.start();
            } catch (final OutOfMemoryError | RuntimeException noThread) {
                workers.remove(worker);
                throw noThread;
            }
            workerCount++;
            return worker;
        }
    }

    private final class Worker implements Runnable {
        private final Lane lane;
        private final Thread thread;
        private final long startedNs;
        private long idleSinceNs;
        /** Null while the worker is idle. */
        private volatile SharedTask task;

        Worker(final Lane lane, final long nowNs) {
            this.lane = lane;
            startedNs = nowNs;
            idleSinceNs = nowNs;
            thread = newThread(this, "cairn-shared", lane.priority);
        }

        @Override
        public void run() {
            while (awaitTask()) {
                finish(task.runWhileBusy());
            }
        }

        /** Returns false if the worker must end. A lane's last worker ends only if it has a successor, as a later start may fail. */
        private boolean awaitTask() {
            while (task == null) {
                final long leftNs;
                synchronized (LOCK) {
                    if (task != null || isStopped) {
                        return task != null;
                    }
                    final long nowNs = nowNs();
                    leftNs = idleSinceNs + KEEP_ALIVE_NS - nowNs;
                    final boolean isOld = nowNs - startedNs > AGE_MAX_NS;
                    if (lane.workerCount > 1 ? isOld || leftNs <= 0 : isOld && lane.tryStartWorker(nowNs) != null) {
                        workers.remove(this);
                        lane.workerCount--;
                        return false;
                    }
                }
                Thread.interrupted();
                LockSupport.parkNanos(this, leftNs > 0 ? leftNs : AGE_MAX_NS);
            }
            return true;
        }

        private void finish(final long delayNs) {
            synchronized (LOCK) {
                final long nowNs = nowNs();
                final SharedTask done = task;
                task = null;
                idleSinceNs = nowNs;
                lane.busyCount--;
                done.lastDelayNs = delayNs;
                done.dueNs = dueNs(nowNs, delayNs);
                done.release();
                if (!done.isClosed && (done.isWoken || done.dueNs < timerDueNs)) {
                    wakeTimer();
                }
                if (lane.head != null && !isStopped) {
                    lane.assign(this, nowNs);
                }
            }
        }
    }
}
