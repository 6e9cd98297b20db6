package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.pipeline.link.RequestDeadlines;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.StackGuard;
import io.cairn.engine.pipeline.signal.Backoff;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.fsm.jit.Outlined;
import io.cairn.threads.Threads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Lets any number of threads share one {@link CallWindow}, by flat combining (Hendler, Incze, Shavit and Tzafrir, SPAA 2010).
 *
 * <p>A round processes the available replies and sends the queued calls. A caller requests a round when it submits a call, and the engine requests
 * one after writing replies. If no round is in progress, the requesting thread runs it for all callers. Otherwise the thread that is already running
 * does another round. While it waits for its result, a caller runs the engine if the threading mode allows, or spins briefly, and then parks.
 */
final class StoreConnection extends KeyWriter implements AutoCloseable {
    private static final int IDLE = 0;
    private static final int RUNNING = 1;
    private static final int RUN_AGAIN = 2;
    private static final int SPINS = 100;
    private static final int YIELDS = 200;
    private static final int CORES = Runtime.getRuntime().availableProcessors();
    /** A parked caller is normally unparked. This timeout covers an engine that fails while its threads are blocked. */
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long AWAIT_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long RETRY_NS = TimeUnit.MICROSECONDS.toNanos(200);

    private final Outlined<Call<?>> admitFunction = (call, unused) -> sendOrEnqueue(call);
    private final Outlined<Call<?>> roundFunction = (own, unused) -> run(own);
    private final Outlined<Call<?>> idleFunction = this::idle;
    /** Null unless the engine is in invoker mode. */
    private final Consumer<Callback> runFunction;
    private final RingClient client;
    private final CallWindow window;
    /** Null unless callers run the fsync on their own threads. */
    private final CycleArbiter arbiter;
    private final IntSupplier inFlight;
    private final CallbackThreads callbacks;
    private final boolean isInvoker;
    private final boolean areRepliesSlow;
    /** These two are null unless the connection belongs to a {@code CairnClient}. */
    private final Silence silence;
    private final CallBacklog backlog;
    /** Null unless the engine is remote. */
    private final RequestDeadlines deadlines;
    private final CallQueue queued = new CallQueue();
    /** Callbacks that wait to run in invoker mode. Guarded by its own monitor. */
    private final Callback.Queue invokerTasks = new Callback.Queue();
    private final Callback retry = new Callback(true) {
        @Override
        void run() {
            LockSupport.parkNanos(RETRY_NS);
            isRetryScheduled = false;
            client.drive();
            combine();
        }
    };
    private final AtomicInteger combinerState = new AtomicInteger();
    private final Backoff yieldBackoff = new Backoff();
    private volatile boolean isRetryScheduled;
    private volatile boolean isClosing;

    /**
     * @param isInvoker true if the engine has no threads, so that waiting callers must drive it and complete futures.
     * @param areRepliesSlow true if replies wait for an fsync or the network, which takes longer than parking.
     * @param silence null unless every reply crosses the network, in which case callers park without spinning.
     */
    StoreConnection(
        final RingClient client,
        final long sessionTimeoutNs,
        final CallbackThreads callbacks,
        final boolean isInvoker,
        final boolean areRepliesSlow,
        final Silence silence) {
        this.client = client;
        this.callbacks = callbacks;
        this.isInvoker = isInvoker;
        this.areRepliesSlow = areRepliesSlow;
        this.silence = silence;
        deadlines = client.channel().deadlines();
        window = new CallWindow(client, sessionTimeoutNs, silence);
        backlog = silence == null ? null : new CallBacklog(window);
        arbiter = client.channel().groupCommitArbiter();
        inFlight = client::inFlight;
        runFunction = isInvoker ? Callback::run : null;
        if (!isInvoker || isRemote()) {
            client.channel().listener(this::combine);
        }
    }

    RingClient client() {
        return client;
    }

    Silence silence() {
        return silence;
    }

    boolean isInvoker() {
        return isInvoker;
    }

    private boolean isRemote() {
        return backlog != null;
    }

    @Override
    void requireStack() {
        StackGuard.requireForBatch();
    }

    /**
     * Submits a call and waits until it is done or, if it is asynchronous, until it is accepted. The request no longer reads the caller's arrays
     * once this method has returned or thrown.
     *
     * @return false if the thread was interrupted or the call timed out. It may still take effect, and the interrupt status stays set.
     */
    boolean submit(final Call<?> call) {
        try {
            final Runnable onQueued = call.request.onQueued();
            Outlined.call(admitFunction, call, 0);
            if (onQueued != null && !call.isDone) {
                onQueued.run();
            }
            return await(call);
        } finally {
            if (!call.isDone && (call.isBlocking() || !call.isSent)) {
                call.abandon();
            }
        }
    }

    @Override
    public long write(final KeyCall write) {
        runPooled(write.beginCommand());
        return write.index();
    }

    /** Runs a call of a {@link KeyCall}, and throws unless it has succeeded. */
    void runPooled(final Call<Void> call) {
        if (!submit(call)) {
            throw call.unfinishedError();
        }
        if (!call.hasSucceeded()) {
            await(call.toFuture());
        }
    }

    private long sendOrEnqueue(final Call<?> call) {
        if (deadlines != null) {
            call.startNs = deadlines.nanoTime();
            call.limitNs = call.deadline == null ? RequestDeadlines.NO_LIMIT : call.deadline.leftNs();
        }
        if (combinerState.compareAndSet(IDLE, RUNNING)) {
            Outlined.call(roundFunction, call, 0);
        } else {
            enqueue(call);
            combine();
        }
        return 0;
    }

    /** Queues the calling thread's own call, or fails it if the heap is too full to run this code for the first time. */
    private void enqueue(final Call<?> call) {
        try {
            queued.add(call);
        } catch (final OutOfMemoryError ex) {
            call.fail(ex);
        }
    }

    private void combine() {
        if (combinerState.getAndSet(RUN_AGAIN) == IDLE) {
            combinerState.set(RUNNING);
            Outlined.call(roundFunction, null, 0);
        }
    }

    /** Runs rounds until no more are requested. Waiters are unparked only after a round has ended, because they may preempt this thread. */
    private long run(final Call<?> own) {
        Call<?> unqueued = own;
        boolean isAgain;
        do {
            final Call<?> toWake;
            try {
                step(unqueued);
                toWake = window.takeToWake();
            } finally {
                isAgain = combinerState.getAndSet(IDLE) == RUN_AGAIN;
            }
            unqueued = null;
            for (Call<?> call = toWake; call != null;) {
                final Call<?> next = call.nextToWake;
                final Thread waiter = call.waiter;
                call.isReleased = true;
                LockSupport.unpark(waiter);
                call = next;
            }
        } while (isAgain && combinerState.compareAndSet(IDLE, RUNNING));
        return 0;
    }

    private void step(final Call<?> own) {
        try {
            receiveAndSend(own);
        } catch (final OutOfMemoryError ex) {
            // Even allocation-free code can run out of memory, because the JVM allocates when it runs code for the first time.
            if (own != null && !own.isSent && !own.isDone) {
                own.fail(ex);
            }
            scheduleRetry();
        }
    }

    private void receiveAndSend(final Call<?> own) {
        window.receive();
        if (isRemote()) {
            backlog.advance();
        }
        Call<?> next = queued.peek();
        // Skip calls that are already sent or done: an error can end a round between sending a call and dequeuing it.
        while (next != null && (next.isSent || next.isDone || offer(next))) {
            queued.remove();
            next = queued.peek();
        }
        if (own != null && (next != null || !offer(own))) {
            enqueue(own);
            next = own;
        }
        if (isRemote() && client.inFlight() > 0) {
            silence.onWaiting();
        }
        if (client.inFlight() > 0 && client.channel().isSignalled()) {
            return;
        }
        if (client.inFlight() > 0 || next != null || hasUnsent()) {
            scheduleRetry();
        } else if (isClosing) {
            window.close();
        }
    }

    private boolean offer(final Call<?> call) {
        if (!isRemote()) {
            return window.offer(call);
        }
        backlog.add(call);
        return true;
    }

    private boolean hasUnsent() {
        final boolean hasBacklog = isRemote() && !backlog.isEmpty();
        return hasBacklog || window.hasRetries();
    }

    /** Schedules a delayed round, for when no reply will trigger one: other clients have filled the ingress ring, or the channel does not signal. */
    private void scheduleRetry() {
        if (!isInvoker && !isRetryScheduled) {
            isRetryScheduled = true;
            callbacks.execute(retry);
        }
    }

    /** Reserves a callback thread before a future is returned, so that {@link #dispatch} cannot fail. {@link #release} must follow. */
    void reserve() {
        if (!isInvoker) {
            callbacks.reserve();
        }
    }

    void release() {
        if (!isInvoker) {
            callbacks.release();
        }
    }

    /** Queues a task that may run application code, so that it runs outside any round. */
    void dispatch(final Callback task) {
        if (isInvoker) {
            synchronized (invokerTasks) {
                invokerTasks.add(task);
            }
        } else {
            callbacks.execute(task);
        }
    }

    /** Waits for a submitted call. In the engine's process, an interrupt ends the wait only after the call has been sent. */
    private boolean await(final Call<?> call) {
        boolean joinsGroupCommit = arbiter != null && call.kind == Call.Kind.COMMAND && call.isBlocking() && call.deadline == null;
        boolean isInterrupted = false;
        try {
            int idleCount = 0;
            while (!call.isDone) {
                isInterrupted |= Thread.interrupted();
                if (call.isSent && (isInterrupted || !call.isBlocking())) {
                    break;
                }
                if (isRemote() && !call.isBlocking()) {
                    // The backlog ends this wait, so that a call is never both failed and sent.
                    if (isInterrupted && !call.isInterrupted) {
                        call.isInterrupted = true;
                        combine();
                        continue;
                    }
                } else if (call.isOverdue()) {
                    return false;
                }
                if (joinsGroupCommit && call.isSent) {
                    joinsGroupCommit = false;
                    arbiter.await(call, inFlight, CycleArbiter.Scheduler.THREADS);
                } else {
                    idleCount = (int)Outlined.call(idleFunction, call, idleCount);
                }
            }
            return !isInterrupted;
        } finally {
            Threads.keepInterrupt(isInterrupted);
            if (isInterrupted && call.isBlocking()) {
                client.wakeEngine();
            }
        }
    }

    private int idle(final Call<?> call, final int idleCount) {
        if (isInvoker) {
            return drive(idleCount);
        }
        if (call.waiter != null) {
            final Object blocker = call.isBlocking() ? this : CallbackThreads.SUBMITTING;
            LockSupport.parkNanos(blocker, Math.min(PARK_MAX_NS, call.leftNs()));
            if (!call.isDone) {
                combine();
            }
        } else if (mayRunEngineOnCaller(call) && client.runEngineOnCaller() > 0) {
            return 0;
        } else if (shouldPark(call, idleCount)) {
            call.waiter = Thread.currentThread();
            client.wakeEngine();
        } else if (idleCount < SPINS) {
            Thread.onSpinWait();
        } else if (!yieldBackoff.tryYield()) {
            return SPINS + YIELDS;
        }
        return idleCount + 1;
    }

    private boolean mayRunEngineOnCaller(final Call<?> call) {
        return call.isBlocking() && call.deadline == null && (call.isSent || combinerState.get() == IDLE);
    }

    private boolean shouldPark(final Call<?> call, final int idleCount) {
        if (isRemote() || idleCount >= SPINS + YIELDS) {
            return true;
        }
        return areRepliesSlow && call.isSent && !isPollingWorthwhile();
    }

    /** Spinning through an fsync saves a wake-up, but needs a core for each caller, and is not worth the CPU under a light load. */
    private boolean isPollingWorthwhile() {
        return client.inFlight() < Math.max(2, CORES) && !client.channel().isLoadLight();
    }

    /** Performs one step of a polling wait, and returns the next idle count. In invoker mode it also drives the engine and runs callbacks. */
    int drive(final int idleCount) {
        requireStack();
        final int inFlight = client.inFlight();
        client.drive();
        combine();
        final boolean hasProgressed = inFlight != client.inFlight();
        return runInvokerTasks() > 0 || hasProgressed ? 0 : Backoff.pause(idleCount);
    }

    /** Takes the replies that have arrived, sends waiting calls and completes futures, in invoker mode. Returns the amount of work done. */
    int completeCalls() {
        final int inFlight = client.inFlight();
        if (hasOpenCalls()) {
            requireStack();
            combine();
        }
        return Math.abs(inFlight - client.inFlight()) + runInvokerTasks();
    }

    private int runInvokerTasks() {
        int count = 0;
        for (Callback task = nextInvokerTask(); task != null; task = nextInvokerTask()) {
            count++;
            try {
                RunningBodies.runOutside(runFunction, task);
            } catch (final OutOfMemoryError ex) {
                dispatch(task);
                throw ex;
            }
        }
        return count;
    }

    private Callback nextInvokerTask() {
        synchronized (invokerTasks) {
            return invokerTasks.poll();
        }
    }

    /** Returns the result of a store's future, and drives the engine meanwhile in invoker mode. */
    <T> T await(final CompletableFuture<T> future) {
        if (!future.isDone()) {
            awaitDone(future);
        }
        try {
            return future.join();
        } catch (final CompletionException ex) {
            if (ex.getCause() instanceof KeyValueException known) {
                throw new KeyValueException(known);
            }
            if (ex.getCause() instanceof Error error) {
                throw error;
            }
            throw new IllegalStateException(ex.getCause());
        }
    }

    /** Waits without {@code join()}, which could run the future's other callbacks on this thread, where they might block it. */
    private void awaitDone(final CompletableFuture<?> future) {
        final Thread caller = Thread.currentThread();
        if (!isInvoker) {
            future.whenComplete((value, failure) -> LockSupport.unpark(caller));
        }
        int idleCount = 0;
        while (!future.isDone()) {
            if (caller.isInterrupted()) {
                throw Call.interruptedError();
            }
            if (isInvoker) {
                idleCount = drive(idleCount);
            } else {
                LockSupport.parkNanos(this, AWAIT_CHECK_NS);
            }
        }
    }

    /** Returns true while a store's close must wait. In invoker mode, an open call that is not here is further up this thread's stack. */
    boolean hasCallsToAwait(final PaddedCounter openCalls) {
        return isInvoker ? hasOpenCalls() : openCalls.get() != 0;
    }

    private boolean hasOpenCalls() {
        return client.inFlight() > 0 || hasUnsent() || queued.peek() != null;
    }

    /** Closes the session, unless there is none or commands are in flight. The next command opens a new one. */
    void closeSession() {
        final Call<Void> call = new Call<>(
            Call.Kind.CLOSE_SESSION, to -> client.closeSession(), (status, index, answer) -> null, null);
        requireStack();
        if (!isRemote()) {
            submit(call);
            return;
        }
        Outlined.call(admitFunction, call, 0);
        int idleCount = 0;
        while (!call.isDone && !endsCloseWait() && !Thread.currentThread().isInterrupted()) {
            idleCount = drive(idleCount);
        }
    }

    boolean endsCloseWait() {
        return isRemote() && silence.endsCloseWait();
    }

    /** Closes the client as soon as nothing is in flight. Later calls fail with {@code CLOSED}. */
    @Override
    public void close() {
        isClosing = true;
        combine();
    }
}
