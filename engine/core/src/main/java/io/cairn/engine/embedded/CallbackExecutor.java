package io.cairn.engine.embedded;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/**
 * Completes the futures that Cairn returns, so that application callbacks never run on an engine thread or inside another caller's call. Internal.
 * <p>
 * One thread, the worker, runs the tasks in order. A second one watches it while tasks are queued, and takes over if a callback blocks: the
 * callback may be waiting for a future further back in the queue. Tasks that callbacks caused have a queue of their own, and the two queues
 * take turns, so a backlog of blocking callbacks cannot use up all threads before any of them gets its result.
 * <p>
 * A full heap loses no task. The worker is started before a future is handed out ({@link #reserve}), queuing and waiting allocate nothing (hence a
 * monitor, not a {@code ReentrantLock}), and a task that runs out of memory is run again.
 * <p>
 * Threads start on demand and end when idle or closed. Any thread may call; the lock is never held while a task runs.
 */
public final class CallbackExecutor implements AutoCloseable {
    private static final int THREADS_MAX = 256;
    private static final int BACKLOG_MAX = 1 << 16;
    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** A callback that waits in native code looks runnable: it is passed after this many checks. */
    private static final int RUNNABLE_CHECKS_MAX = 50;
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long FULL_HEAP_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(10);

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
     * @param source completed by a thread of Cairn.
     * @param <T>    type of the result.
     * @return a future with the same outcome that is safe to give to the application.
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

    /** Slows a caller down who outruns the callbacks. It is not blocked, because it may hold a lock that they need. */
    void throttle() {
        if (backlog > BACKLOG_MAX && !isCallbackThread()) {
            LockSupport.parkNanos(CHECK_NS * (backlog / BACKLOG_MAX));
        }
    }

    /**
     * Keeps a worker alive until {@link #release}.
     *
     * @throws OutOfMemoryError if there is none and none can be started; nothing is reserved then.
     */
    void reserve() {
        // Counted first: either a worker that is about to end sees the count, or this sees that it has ended.
        reservations.incrementAndGet();
        if (worker != null) {
            return;
        }
        try {
            synchronized (lock) {
                if (worker == null) {
                    worker = start();
                }
            }
        } catch (final OutOfMemoryError ex) {
            release();
            throw ex;
        }
    }

    /** The task of a reservation is queued, or will never be. */
    void release() {
        if (reservations.decrementAndGet() == 0 && isClosed) {
            LockSupport.unpark(worker);
        }
    }

    /** Never fails. Without a reservation, the task may have to wait until a later one starts a worker. */
    void execute(final Callback task) {
        Thread toWake = null;
        synchronized (lock) {
            if ((task.isNested ? nestedTasks : tasks).add(task)) {
                backlog++;
            }
            if (worker == null) {
                worker = tryStart();
            } else if (isWorkerBusy) {
                callWatcher();
            } else if (backlog == 1) {
                toWake = worker;
            }
        }
        LockSupport.unpark(toWake);
    }

    private void callWatcher() {
        if (watcher == null) {
            watcher = tryStart();
        } else if (!isWatching) {
            isWatching = true;
            LockSupport.unpark(watcher);
        }
    }

    /** @return null if no thread can be had now; the next task tries again. */
    private Thread tryStart() {
        try {
            return start();
        } catch (final OutOfMemoryError ex) {
            return null;
        }
    }

    /** @return null at the limit; the next thread whose callback returns then takes the free role. */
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
        while (hasRole(self)) {
            if (worker == self) {
                work(self);
            } else {
                watch(self);
            }
        }
    }

    private boolean hasRole(final Thread self) {
        synchronized (lock) {
            final boolean hasRole = worker == self || watcher == self;
            threadCount -= hasRole ? 0 : 1;
            return hasRole;
        }
    }

    private void work(final Thread self) {
        Callback task = takeTask(self);
        while (task != null) {
            runToEnd(task);
            Thread.interrupted();
            task = takeTask(self);
        }
        if (worker == self && (isClosed && reservations.get() == 0 || parkIdle())) {
            synchronized (lock) {
                worker = null;
                if (backlog > 0 || reservations.get() > 0) {
                    worker = self;
                }
            }
        }
    }

    /** @return null if there is none, or this thread was replaced while it ran the last one. */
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
                callWatcher();
            }
            return (tasks.isEmpty() || isNestedTurn && !nestedTasks.isEmpty() ? nestedTasks : tasks).poll();
        }
    }

    private static void runToEnd(final Callback task) {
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
            if (worker == null || isWorkerBusy && (checks >= RUNNABLE_CHECKS_MAX || worker.getState() != Thread.State.RUNNABLE)) {
                worker = self;
                watcher = null;
                return false;
            }
            return true;
        }
    }

    /** @return true if nothing woke this thread for as long as an idle one lives. */
    private boolean parkIdle() {
        final long startNs = System.nanoTime();
        park(IDLE_NS);
        return System.nanoTime() - startNs >= IDLE_NS;
    }

    private void park(final long timeoutNs) {
        // An interrupt that was meant for a callback is only an early wake-up here.
        Thread.interrupted();
        LockSupport.parkNanos(this, timeoutNs);
    }

    /** Threads end as soon as they have nothing to do. Queued and later tasks still run. */
    @Override
    public void close() {
        synchronized (lock) {
            isClosed = true;
            LockSupport.unpark(worker);
            LockSupport.unpark(watcher);
        }
    }
}
