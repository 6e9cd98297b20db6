package io.cairn.engine.embedded.call;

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
 * <p>A worker thread runs the tasks in order. While tasks are queued, a watcher thread monitors the worker and replaces it if a callback blocks,
 * because that callback may be waiting for a future later in the queue. Tasks that originate in callbacks have a separate queue, and the worker
 * alternates between the two. Otherwise a backlog of blocking callbacks could exhaust the threads before any of them got its result.
 *
 * <p>No task is lost if the heap is full. The worker is started before a future is returned ({@link #reserve}). Queuing and waiting do not allocate,
 * which is why the lock is a monitor and not a {@code ReentrantLock}. A task that runs out of memory is retried.
 *
 * <p>Threads start on demand, and exit when idle or closed. The lock is never held while a task runs. The engine needs it too, so
 * a virtual thread enters it pinned.
 */
public final class CallbackThreads implements AutoCloseable {
    /** The blocker of a thread that parks until its asynchronous call is accepted. That needs no callback, so the worker counts as running. */
    static final Object SUBMITTING = new Object();

    private static final int THREADS_MAX = 256;
    private static final int BACKLOG_MAX = 1 << 16;
    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** A callback blocked in native code appears runnable, so the watcher also replaces a worker that made no progress for this many checks. */
    private static final int RUNNABLE_CHECKS_MAX = 50;
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long FULL_HEAP_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(10);

    static {
        // Initializes that class, which could not be done on a full heap.
        VirtualThreads.isCurrent();
    }

    private final Object lock = new Object();
    private final Runnable threadBody = this::run;
    private final Callback.Queue tasks = new Callback.Queue();
    private final Callback.Queue nestedTasks = new Callback.Queue();
    private final AtomicInteger reservations = new AtomicInteger();
    private volatile Thread worker;
    private volatile Thread watcher;
    private boolean isWorkerBusy;
    private boolean isWatching;
    private volatile boolean isClosed;
    private long startedCount;
    private int threadCount;
    private volatile int backlog;

    private static final class CallbackThread extends Thread {
        CallbackThread(final Runnable task) {
            super(null, task, "cairn-callbacks", 0, false);
            setDaemon(true);
            setPriority(NORM_PRIORITY);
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
        return Thread.currentThread() instanceof CallbackThread;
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
        if (worker != null) {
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
            LockSupport.unpark(worker);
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
        Thread toWake = null;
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
        LockSupport.unpark(toWake);
    }

    private void wakeWatcher() {
        if (watcher == null) {
            watcher = tryStart();
        } else if (!isWatching) {
            isWatching = true;
            LockSupport.unpark(watcher);
        }
    }

    /** Starts a thread, or returns null if that is not possible now. The next task tries again. */
    private Thread tryStart() {
        try {
            return start();
        } catch (final OutOfMemoryError ex) {
            return null;
        }
    }

    /** Starts a thread, or returns null at the thread limit. The next thread to finish a callback then takes the vacant role. */
    private Thread start() {
        if (threadCount == THREADS_MAX) {
            return null;
        }
        final Thread thread = new CallbackThread(threadBody);
        thread.start();
        threadCount++;
        return thread;
    }

    private void run() {
        final Thread self = Thread.currentThread();
        while (isWorkerOrWatcher(self)) {
            if (worker == self) {
                runWorker(self);
            } else {
                watch(self);
            }
        }
    }

    private boolean isWorkerOrWatcher(final Thread self) {
        synchronized (lock) {
            final boolean hasRole = worker == self || watcher == self;
            threadCount -= hasRole ? 0 : 1;
            return hasRole;
        }
    }

    private void runWorker(final Thread self) {
        Callback task = takeTask(self);
        while (task != null) {
            runRetryingOnFullHeap(task);
            Thread.interrupted();
            task = takeTask(self);
        }
        if (worker != self) {
            return;
        }
        final boolean isFinished = isClosed && reservations.get() == 0;
        if (isFinished || parkIdle()) {
            synchronized (lock) {
                worker = null;
                if (backlog > 0 || reservations.get() > 0) {
                    worker = self;
                }
            }
        }
    }

    /** Returns the next task; null if there is none, or if this thread was replaced as the worker during its last task. */
    private Callback takeTask(final Thread self) {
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
                final Thread self = Thread.currentThread();
                self.getUncaughtExceptionHandler().uncaughtException(self, ex);
                return;
            }
        }
    }

    private void watch(final Thread self) {
        final long seenCount;
        synchronized (lock) {
            isWatching = backlog > 0;
            seenCount = isWatching ? startedCount : -1;
        }
        if (seenCount >= 0) {
            int checks = 0;
            do {
                park(CHECK_NS);
            } while (isStillWatching(self, seenCount, ++checks));
        } else if (isClosed || parkIdle()) {
            synchronized (lock) {
                watcher = backlog == 0 ? null : self;
            }
        }
    }

    private boolean isStillWatching(final Thread self, final long seenCount, final int checks) {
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
        final boolean isRunning = worker.getState() == Thread.State.RUNNABLE || LockSupport.getBlocker(worker) == SUBMITTING;
        return isWorkerBusy && (checks >= RUNNABLE_CHECKS_MAX || !isRunning);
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

    /** Makes the threads exit as soon as they are idle. Queued tasks, and tasks submitted later, still run. */
    @Override
    public void close() {
        synchronized (lock) {
            isClosed = true;
            LockSupport.unpark(worker);
            LockSupport.unpark(watcher);
        }
    }
}
