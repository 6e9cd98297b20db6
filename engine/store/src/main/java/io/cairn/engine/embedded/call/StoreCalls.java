package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.threads.Threads;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Counts the open calls of one store, passes them to its {@link Route}, and turns them into futures. Thread-safe.
 *
 * <p>A blocking call returns a future that is already complete, so dependent stages run on the caller's thread. The {@link CallbackThreads}
 * completes the futures of asynchronous calls.
 *
 * <p>A read must see the store's earlier asynchronous commands. If one of those in flight may change its result
 * ({@link PendingWrites}), it follows them through the command connection. Blocking commands of other threads are concurrent with a read, and never
 * delay it.
 */
public final class StoreCalls {
    private static final long AWAIT_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long CALLBACKS_WAIT_NS = TimeUnit.SECONDS.toNanos(1);

    public final PendingWrites pending;
    public final KeyWriter writer;

    private final Connections group;
    private final Route route;
    private final StoreConnection commands;
    /** Null if all reads need a connection. */
    private final LiveReader localReads;
    /** 0 for none. */
    private final long timeoutNs;
    private final PaddedCounter incompleteFutures;
    private final PaddedCounter openCalls;
    private final AtomicBoolean isClosed;

    StoreCalls(final Connections group, final Route route) {
        this.group = group;
        this.route = route;
        commands = route.connection();
        localReads = route.localReads();
        writer = route.keyWriter();
        timeoutNs = 0;
        pending = new PendingWrites(group.writeMarks);
        incompleteFutures = new PaddedCounter();
        openCalls = new PaddedCounter();
        isClosed = new AtomicBoolean();
    }

    /** Creates a view of a store's calls. */
    private StoreCalls(final StoreCalls store, final Route route, final long timeoutNs) {
        this.route = route;
        this.timeoutNs = timeoutNs;
        commands = route.connection();
        localReads = route.localReads();
        writer = route.keyWriter();
        group = store.group;
        pending = store.pending;
        incompleteFutures = store.incompleteFutures;
        openCalls = store.openCalls;
        isClosed = store.isClosed;
    }

    /** Returns a view whose calls fail after a positive timeout. */
    public StoreCalls withTimeout(final long limitNs) {
        return new StoreCalls(this, route.forTimeouts(), limitNs);
    }

    /** See {@link Route#inBackground}. */
    public StoreCalls inBackground() {
        return new StoreCalls(this, route.inBackground(), timeoutNs);
    }

    /** Returns a view for the asynchronous steps of a caller that blocks anyway, which must not fail because too many calls are open. */
    public StoreCalls waitingForRoom() {
        return new StoreCalls(this, route.waitingForRoom(), timeoutNs);
    }

    /** Waits for a future, unless a remote cluster does not answer or the thread is interrupted. Returns true if it is done. */
    public boolean awaitOnClose(final CompletableFuture<?> future) {
        final Thread caller = Thread.currentThread();
        future.whenComplete((value, failure) -> LockSupport.unpark(caller));
        while (!future.isDone() && !commands.endsCloseWait() && !caller.isInterrupted()) {
            LockSupport.parkNanos(this, AWAIT_CHECK_NS);
        }
        return future.isDone();
    }

    public ClientChannel channel() {
        return commands.client().channel();
    }

    /** See {@link Route#versionTimeoutNs}. */
    public long versionTimeoutNs() {
        return route.versionTimeoutNs(timeoutNs);
    }

    public boolean hasTimeout() {
        return timeoutNs != 0;
    }

    /** See {@link Route#canReadBeside}. */
    public boolean canReadBeside(final boolean isBlocking) {
        return route.canReadBeside(isBlocking);
    }

    /**
     * The reply with which a read that may take long begins.
     *
     * @param value the result of the read, or null if it must be read from a version that includes the read index.
     */
    public record FirstReply<T>(long readIndex, T value) {
    }

    /**
     * Runs a read that may take long, unless its first reply has the result. It runs on this thread if the caller blocks and needs no timeout for the
     * disk, and otherwise on the group's thread for such reads.
     *
     * @param query reads through the pipeline instead, if a thread cannot start.
     */
    public <T> CompletableFuture<T> readBeside(
        final boolean isBlocking, final CompletableFuture<FirstReply<T>> first, final LongFunction<T> read,
        final Supplier<CompletableFuture<T>> query) {
        if (isBlocking) {
            final FirstReply<T> reply = await(first);
            if (reply.value() != null) {
                return CompletableFuture.completedFuture(reply.value());
            }
            final boolean isLimitedByVersion = versionTimeoutNs() == timeoutNs;
            if (isLimitedByVersion) {
                return CompletableFuture.completedFuture(read.apply(reply.readIndex()));
            }
            final CompletableFuture<T> beside = group.longReads.trySubmit(() -> read.apply(reply.readIndex()));
            return beside != null ? awaitWithinTimeout(beside) : query.get();
        }
        if (first.isCompletedExceptionally()) {
            return first.thenApply(FirstReply::value);
        }
        final ReadResult<T> result = new ReadResult<>();
        if (timeoutNs != 0) {
            CallDeadline.after(timeoutNs).limit(result.future, group.callbacks);
        }
        commands.reserve();
        openCalls.increment();
        first.thenCompose(reply -> {
            if (reply.value() != null) {
                return CompletableFuture.completedFuture(reply.value());
            }
            final CompletableFuture<T> beside = group.longReads.trySubmit(() -> result.future.isDone() ? null : read.apply(reply.readIndex()));
            return beside != null ? beside : query.get();
        }).whenComplete(result);
        return result.future;
    }

    /** Returns the future once it is done, or has been failed. It needs neither a timer nor a callback thread. */
    private <T> CompletableFuture<T> awaitWithinTimeout(final CompletableFuture<T> future) {
        final CallDeadline deadline = CallDeadline.after(timeoutNs);
        final Thread caller = Thread.currentThread();
        future.whenComplete((value, failure) -> LockSupport.unpark(caller));
        while (!future.isDone()) {
            if (caller.isInterrupted() || deadline.leftNs() <= 0) {
                future.completeExceptionally(caller.isInterrupted() ? Call.interruptedError() : deadline.failure());
            } else {
                LockSupport.parkNanos(this, deadline.leftNs());
            }
        }
        return future;
    }

    /** See {@link Route#outageCheck}. */
    public LongConsumer outageCheck() {
        return route.outageCheck(timeoutNs);
    }

    /** Returns the reader of the live state, or null if there is none. A read may use it only if no {@link #pending} write concerns it. */
    public LiveReader localReads() {
        RunningBodies.beforeRead();
        return localReads != null && !isClosed.get() && localReads.isAvailable() ? localReads : null;
    }

    /** Loads a key's pages before a blocking write; see {@link LiveReader#preload}. */
    public void preload(final int tableId, final byte[] key, final int keyLength, final int plainLength) {
        if (localReads != null) {
            localReads.preload(tableId, key, keyLength, plainLength);
        }
    }

    /** Runs a command that may change anything. */
    public <T> CompletableFuture<T> command(final boolean isBlocking, final Call.Command command, final Call.Decoder<T> decoder) {
        return command(isBlocking ? null : pending.marksOfStore(), command, decoder);
    }

    /** @param marks describe what an asynchronous command may change; null for a blocking command. */
    public <T> CompletableFuture<T> command(final long[] marks, final Call.Command command, final Call.Decoder<T> decoder) {
        group.beforeWrite();
        if (marks == null) {
            return submit(commands, Call.Kind.COMMAND, command, decoder);
        }
        return submitAsync(commands, Call.Kind.COMMAND, marks, command, decoder);
    }

    /** Begins a blocking write of one key. The caller fills the object, passes it to the {@link #writer}, and closes it. */
    public KeyCall beginWrite() {
        group.beforeWrite();
        writer.requireStack();
        final KeyCall write = group.keyCalls.take();
        if (!tryOpen(write, Call.Kind.COMMAND)) {
            write.close();
            throw new KeyValueException(ReplyStatus.CLOSED);
        }
        return write;
    }

    /** The caller has probed the stack, which covers the object's close too. */
    private boolean tryOpen(final KeyCall call, final Call.Kind kind) {
        final CallDeadline deadline = CallDeadline.after(timeoutNs);
        if (!tryBeginCall(kind)) {
            return false;
        }
        call.openIn(this, kind, deadline);
        return true;
    }

    /** Returns an object for a blocking read of one key, which the caller must close. */
    public KeyCall takeKeyCall() {
        return group.keyCalls.take();
    }

    /** Sends a prepared get and waits for its reply, without allocating. Throws unless it has succeeded. */
    public KeyCall runGet(final KeyCall get, final boolean followsWrites) {
        RunningBodies.beforeRead();
        final StoreConnection connection = followsWrites ? commands : group.queries();
        connection.requireStack();
        if (!tryOpen(get, Call.Kind.QUERY)) {
            throw new KeyValueException(ReplyStatus.CLOSED);
        }
        connection.runPooled(get.beginGet(followsWrites));
        return get;
    }

    /** Runs a query that may read anything. */
    <T> CompletableFuture<T> query(final boolean isBlocking, final Call.Request request, final Call.Decoder<T> decoder) {
        return query(isBlocking, pending.mayChangeAnything(), request, decoder);
    }

    /** @param followsWrites true if a {@link #pending} write may change the result. */
    public <T> CompletableFuture<T> query(
        final boolean isBlocking, final boolean followsWrites, final Call.Request request, final Call.Decoder<T> decoder) {
        RunningBodies.beforeRead();
        final StoreConnection connection = followsWrites ? commands : group.queries();
        final Call.Kind kind = followsWrites ? Call.Kind.QUERY : Call.Kind.UNORDERED_QUERY;
        return isBlocking ? submit(connection, kind, request, decoder) : submitAsync(connection, kind, null, request, decoder);
    }

    /** Runs a query of a custom state machine. The future may be incomplete even if the caller awaits it. */
    public <T> CompletableFuture<T> machineQuery(final boolean isAwaited, final byte[] query, final Call.Decoder<T> decoder) {
        return query(isAwaited && !route.prefersAsyncQuery(), new Call.MachineQuery(new UnsafeBuffer(query)), decoder);
    }

    public long sync() {
        final Call.Decoder<Long> decoder = (status, index, answer) -> index;
        return await(submit(commands, Call.Kind.SYNC, out -> out.client().sync(), decoder));
    }

    /**
     * Wraps the result of a local read in a future. An asynchronous read completes later, so that a chain of callbacks that each read does not
     * recurse.
     */
    public <T> CompletableFuture<T> result(final boolean isBlocking, final T value) {
        if (isBlocking) {
            return CompletableFuture.completedFuture(value);
        }
        commands.requireStack();
        group.callbacks.throttle();
        final LocalResult<T> result = new LocalResult<>(value);
        commands.reserve();
        dispatch(result);
        commands.release();
        return result.future;
    }

    private <T> CompletableFuture<T> submit(
        final StoreConnection connection, final Call.Kind kind, final Call.Request request, final Call.Decoder<T> decoder) {
        connection.requireStack();
        final Call<T> call = new Call<>(kind, request, decoder, null);
        call.deadline = CallDeadline.after(timeoutNs);
        if (!tryBeginCall(kind)) {
            return closedFuture();
        }
        try {
            return route.submit(connection, call) ? call.toFuture() : CompletableFuture.failedFuture(call.unfinishedError());
        } finally {
            endCall(kind);
        }
    }

    public boolean isClosed() {
        return isClosed.get();
    }

    /**
     * Counts a call as open. Returns false if the store is closed. Probe the stack first: the decrement may need more of it than the increment, and
     * {@link #close} would wait forever for a call whose decrement overflowed.
     */
    private boolean tryBeginCall(final Call.Kind kind) {
        // Increment first: either close() waits for this call, or this call sees that the store is closed.
        openCalls.increment();
        route.onOpened(kind);
        if (isClosed.get()) {
            endCall(kind);
            return false;
        }
        route.onAccepted(kind);
        return true;
    }

    void endCall(final Call.Kind kind) {
        route.onEnded(kind);
        openCalls.decrement();
    }

    private static <T> CompletableFuture<T> closedFuture() {
        return CompletableFuture.failedFuture(new KeyValueException(ReplyStatus.CLOSED));
    }

    /** Allocates everything before incrementing the counters, because only the call's completion decrements them. */
    private <T> CompletableFuture<T> submitAsync(
        final StoreConnection connection, final Call.Kind kind, final long[] marks, final Call.Request request, final Call.Decoder<T> decoder) {
        connection.requireStack();
        if (isClosed.get()) {
            return closedFuture();
        }
        group.callbacks.throttle();
        if (marks != null) {
            group.writeMarks.allocate(commands.client().inFlightMax());
        }
        final CallResult<T> result = new CallResult<>(marks);
        final Call<T> call = new Call<>(kind, request, decoder, result);
        call.atLimit = route.atLimit();
        call.isFromCallback = result.isNested;
        call.deadline = CallDeadline.after(timeoutNs);
        if (call.deadline != null) {
            call.deadline.limit(result.future, group.callbacks);
        }
        commands.reserve();
        if (!tryBeginCall(kind)) {
            commands.release();
            return closedFuture();
        }
        if (marks != null) {
            pending.add(marks);
        }
        route.submit(connection, call);
        return result.future;
    }

    private void dispatch(final Result<?> result) {
        incompleteFutures.increment();
        commands.dispatch(result);
    }

    /** Completes the future of an asynchronous operation. */
    private abstract class Result<T> extends Callback {
        final CompletableFuture<T> future = new CompletableFuture<>();

        Result() {
            super(CallbackThreads.isCallbackThread());
        }

        abstract void complete();

        @Override
        final void run() {
            complete();
            incompleteFutures.decrement();
        }
    }

    private final class LocalResult<T> extends Result<T> {
        private final T value;

        LocalResult(final T value) {
            this.value = value;
        }

        @Override
        void complete() {
            future.complete(value);
        }
    }

    private final class ReadResult<T> extends Result<T> implements BiConsumer<T, Throwable> {
        private T value;
        private Throwable failure;

        @Override
        public void accept(final T read, final Throwable thrown) {
            value = read;
            failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
            dispatch(this);
            commands.release();
            openCalls.decrement();
        }

        @Override
        void complete() {
            if (failure == null) {
                future.complete(value);
            } else {
                future.completeExceptionally(failure);
            }
        }
    }

    private final class CallResult<T> extends Result<T> implements Consumer<Call<T>> {
        /** Null for a query. */
        private final long[] marks;
        private Call<T> call;

        CallResult(final long[] marks) {
            this.marks = marks;
        }

        @Override
        public void accept(final Call<T> done) {
            call = done;
            if (marks != null) {
                pending.remove(marks);
            }
            if (done.isSent || done.isOverdue() || !completeAtOnce()) {
                dispatch(this);
            }
            commands.release();
            endCall(done.kind);
        }

        /**
         * Completes the future inline, for a call rejected before it was sent. That is safe because the caller has not yet received the future, so it
         * has no callbacks. Returns false if the heap is full.
         */
        private boolean completeAtOnce() {
            try {
                complete();
                return true;
            } catch (final OutOfMemoryError ex) {
                return false;
            }
        }

        @Override
        void complete() {
            call.deliver(future);
        }
    }

    public <T> T await(final CompletableFuture<T> future) {
        return commands.await(future);
    }

    /**
     * Waits for the calls in flight, then for their callbacks. The second wait is bounded, because a callback may need a lock that the caller holds.
     * The first lasts as long as the calls do, because the caller may next close the client or the engine, which would fail those still queued.
     * If a remote cluster does not answer, it lasts only as long as the writes.
     */
    public void close() {
        if (isClosed.getAndSet(true)) {
            return;
        }
        boolean isInterrupted = Thread.interrupted();
        int idleCount = 0;
        while (commands.hasCallsToAwait(openCalls) && !route.endsCloseWait()) {
            isInterrupted |= Thread.interrupted();
            idleCount = commands.drive(idleCount);
        }
        final long startNs = System.nanoTime();
        while (incompleteFutures.get() > 0 && !CallbackThreads.isCallbackThread() && System.nanoTime() - startNs < CALLBACKS_WAIT_NS) {
            idleCount = commands.drive(idleCount);
        }
        route.onClosed();
        Threads.keepInterrupt(isInterrupted);
    }
}
