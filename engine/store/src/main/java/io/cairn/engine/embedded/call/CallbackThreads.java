package io.cairn.engine.embedded.call;

import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import io.cairn.threads.VirtualThreads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/**
 * Completes the futures that Cairn returns, so that application callbacks never run on an engine thread or inside another caller's call.
 * Thread-safe.
 *
 * <p>A worker runs the tasks in order. While tasks are queued, a watcher monitors the worker and replaces it if a callback blocks,
 * because that callback may be waiting for a future later in the queue. Tasks that originate in callbacks have a separate queue, and the worker
 * alternates between the two. Otherwise a backlog of blocking callbacks could exhaust the threads before any of them got its result.
 *
 * <p>No task is lost if the heap is full. The worker is created before a future is returned ({@link #reserve}). Queuing and waiting do not allocate,
 * which is why the lock is a monitor and not a {@code ReentrantLock}. A task that runs out of memory is retried.
 *
 * <p>Worker and watcher are {@link SharedTask}s, which give up their threads when idle, and end when unused or closed. The lock is never held while a
 * task runs. The engine needs it too, so a virtual thread enters it pinned.
 */
public final class CallbackThreads implements AutoCloseable {
    /** The blocker of a thread that parks until its asynchronous call is accepted. That needs no callback, so the worker counts as running. */
    static final Object SUBMITTING = new Object();

    private static final int THREADS_MAX = 256;
    private static final int BACKLOG_MAX = 1 << 16;
    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** A callback blocked in native code appears runnable, so the watcher also replaces a worker that made no progress for this many checks. */
    private static final int RUNNABLE_CHECKS_MAX = 50;
    /** A thread is kept this long after its last task, so that a steady caller's results need not wait for a shared thread. */
    private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** An unused runner ends after this time, because it holds the class loader of the caller that started it. */
    private static final long UNUSED_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long FULL_HEAP_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(10);

    static {
        // Initializes that class, which could not be done on a full heap.
        VirtualThreads.isCurrent();
    }

    private final Object lock = new Object();
    private final Callback.Queue tasks = new Callback.Queue();
    private final Callback.Queue nestedTasks = new Callback.Queue();
    private final AtomicInteger reservations = new AtomicInteger();
    private volatile Runner worker;
    private volatile Runner watcher;
    private boolean isWorkerBusy;
    private boolean isWatching;
    private volatile boolean isClosed;
    private long startedCount;
    private int threadCount;
    private volatile int backlog;

    /** The worker, the watcher, or a former worker that ends after its blocked callback. */
    private final class Runner implements SharedTask.Step {
        private final SharedTask task =
            new SharedTask("cairn-callbacks", this, Threads::reportUncaught).keepContextClassLoader().kind(SharedTask.Kind.APPLICATION);
        /** Null between runs. */
        private volatile Thread thread;
        /** When the last run ended, and whether that was {@link #UNUSED_NS} before the current one. */
        private long ranNs = System.nanoTime();
        private boolean wasUnused;

        @Override
        public long run() {
            thread = Thread.currentThread();
            wasUnused = System.nanoTime() - ranNs >= UNUSED_NS;
            while (isWorkerOrWatcher(this)) {
                final boolean isIdle = !(worker == this ? runWorker(this) : watch(this));
                if (isIdle || task.mustYield()) {
                    thread = null;
                    ranNs = System.nanoTime();
                    return isIdle ? UNUSED_NS : 0;
                }
            }
            task.close();
            return SharedTask.NEVER;
        }
    }

    private final class Relay<T> extends Callback implements BiConsumer<T, Throwable> {
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private T value;
        private Throwable failure;

        Relay() {
            super(isCallbackThread());
        }

        @Override
        public void accept(final T sourceValue, final Throwable sourceFailure) {
            value = sourceValue;
            failure = sourceFailure;
            execute(this);
            release();
        }

        @Override
        void run() {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
        }
    }

    /**
     * Returns a future with the same outcome as {@code source}, whose callbacks run on this executor instead of on the engine thread that completes
     * the source.
     */
    public <T> CompletableFuture<T> relay(final CompletableFuture<T> source) {
        if (source.isDone()) {
            return source;
        }
        final Relay<T> relay = new Relay<>();
        reserve();
        try {
            source.whenComplete(relay);
        } catch (final OutOfMemoryError ex) {
            release();
            throw ex;
        }
        return relay.result;
    }

    static boolean isCallbackThread() {
        return SharedTask.currentStep() instanceof Runner;
    }

    /** Delays a caller that submits faster than callbacks complete. It never blocks indefinitely, because it may hold a lock that they need. */
    void throttle() {
        if (backlog > BACKLOG_MAX && !isCallbackThread()) {
            LockSupport.parkNanos(CHECK_NS * (backlog / BACKLOG_MAX));
        }
    }

    /**
     * Keeps a worker alive until {@link #release}.
     *
     * @throws OutOfMemoryError if a worker cannot be started; nothing is reserved in that case.
     */
    void reserve() {
        // Increment first: either an exiting worker sees the reservation, or this thread sees that the worker has exited.
        reservations.incrementAndGet();
        final Runner current = worker;
        if (current != null) {
            // An idle worker gets its thread while the request runs, instead of afterwards.
            wake(current.thread == null ? current : null);
            return;
        }
        try {
            VirtualThreads.runPinned(this::ensureWorker);
        } catch (final OutOfMemoryError ex) {
            release();
            throw ex;
        }
    }

    private void ensureWorker() {
        synchronized (lock) {
            worker = worker == null ? start() : worker;
        }
    }

    /** Ends a reservation, once its task has been queued or is no longer needed. */
    void release() {
        if (reservations.decrementAndGet() == 0 && isClosed) {
            wake(worker);
        }
    }

    /** Queues a task, and never throws. Without a reservation, the task may have to wait until a later task succeeds in starting a worker. */
    void execute(final Callback task) {
        if (!VirtualThreads.isCurrent()) {
            enqueue(task);
            return;
        }
        try {
            VirtualThreads.runPinned(() -> enqueue(task));
        } catch (final OutOfMemoryError | LinkageError cannotPin) {
            enqueue(task);
        }
    }

    private void enqueue(final Callback task) {
        Runner toWake = null;
        synchronized (lock) {
            if ((task.isNested ? nestedTasks : tasks).add(task)) {
                backlog++;
            }
            if (worker == null) {
                worker = tryStart();
            } else if (isWorkerBusy) {
                wakeWatcher();
            } else if (backlog == 1) {
                toWake = worker;
            }
        }
        wake(toWake);
    }

    private static void wake(final Runner runner) {
        if (runner != null) {
            runner.task.wake();
        }
    }

    private void wakeWatcher() {
        if (watcher == null) {
            watcher = tryStart();
        } else if (!isWatching) {
            isWatching = true;
            wake(watcher);
        }
    }

    /** Starts a runner, or returns null if that is not possible now. The next task tries again. */
    private Runner tryStart() {
        try {
            return start();
        } catch (final OutOfMemoryError ex) {
            return null;
        }
    }

    /** Starts a runner, or returns null at the thread limit. The next thread to finish a callback then takes the vacant role. */
    private Runner start() {
        if (threadCount == THREADS_MAX) {
            return null;
        }
        final Runner runner = new Runner();
        runner.task.start();
        threadCount++;
        return runner;
    }

    private boolean isWorkerOrWatcher(final Runner self) {
        synchronized (lock) {
            final boolean hasRole = worker == self || watcher == self;
            threadCount -= hasRole ? 0 : 1;
            return hasRole;
        }
    }

    /** Returns false if the worker is idle, and can give up its thread. */
    private boolean runWorker(final Runner self) {
        Callback task = takeTask(self);
        while (task != null) {
            runRetryingOnFullHeap(task);
            Thread.interrupted();
            if (self.task.mustYield() && worker == self) {
                return true;
            }
            task = takeTask(self);
        }
        if (worker != self) {
            return true;
        }
        if (!isClosed && !self.wasUnused || reservations.get() > 0) {
            return !parkIdle();
        }
        synchronized (lock) {
            worker = null;
            if (backlog > 0 || reservations.get() > 0) {
                worker = self;
            }
        }
        return true;
    }

    /** Returns the next task; null if there is none, or if this thread was replaced as the worker during its last task. */
    private Callback takeTask(final Runner self) {
        synchronized (lock) {
            if (worker == null) {
                worker = self;
            }
            if (worker != self) {
                watcher = watcher == null ? self : watcher;
                return null;
            }
            isWorkerBusy = backlog > 0;
            if (!isWorkerBusy) {
                return null;
            }
            final boolean isNestedTurn = startedCount++ % 2 == 0;
            if (--backlog > 0) {
                wakeWatcher();
            }
            return (tasks.isEmpty() || isNestedTurn && !nestedTasks.isEmpty() ? nestedTasks : tasks).poll();
        }
    }

    private static void runRetryingOnFullHeap(final Callback task) {
        while (true) {
            try {
                task.run();
                return;
            } catch (final OutOfMemoryError ex) {
                LockSupport.parkNanos(FULL_HEAP_PAUSE_NS);
            } catch (final RuntimeException | Error ex) {
                Threads.reportUncaught(ex);
                return;
            }
        }
    }

    /** Returns false if the watcher is idle, and can give up its thread. */
    private boolean watch(final Runner self) {
        final long seenCount;
        synchronized (lock) {
            isWatching = backlog > 0;
            seenCount = isWatching ? startedCount : -1;
        }
        if (seenCount >= 0) {
            int checks = 0;
            do {
                park(CHECK_NS);
            } while (isStillWatching(self, seenCount, ++checks) && !self.task.mustYield());
        } else if (isClosed || self.wasUnused) {
            synchronized (lock) {
                watcher = backlog == 0 ? null : self;
            }
        } else {
            return !parkIdle();
        }
        return true;
    }

    private boolean isStillWatching(final Runner self, final long seenCount, final int checks) {
        synchronized (lock) {
            if (startedCount != seenCount || backlog == 0) {
                return false;
            }
            if (worker == null || isWorkerBlocked(checks)) {
                worker = self;
                watcher = null;
                return false;
            }
            return true;
        }
    }

    /** The caller holds the lock. */
    private boolean isWorkerBlocked(final int checks) {
        final Thread thread = worker.thread;
        if (!isWorkerBusy || thread == null) {
            return false;
        }
        return checks >= RUNNABLE_CHECKS_MAX || thread.getState() != Thread.State.RUNNABLE && LockSupport.getBlocker(thread) != SUBMITTING;
    }

    /** Parks this thread. Returns true if the full idle timeout passed without a wake-up. */
    private boolean parkIdle() {
        final long startNs = System.nanoTime();
        park(IDLE_NS);
        return System.nanoTime() - startNs >= IDLE_NS;
    }

    private void park(final long timeoutNs) {
        // Clear any interrupt that was meant for a callback, because it would prevent parking.
        Thread.interrupted();
        LockSupport.parkNanos(this, timeoutNs);
    }

    /** Makes worker and watcher end as soon as they are idle. Queued tasks, and tasks submitted later, still run. */
    @Override
    public void close() {
        synchronized (lock) {
            isClosed = true;
            wake(worker);
            wake(watcher);
        }
    }
}
