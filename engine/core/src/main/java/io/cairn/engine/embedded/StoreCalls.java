package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.local.StackGuard;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.threads.Threads;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Routes the calls of one store to a connection or, for commands, to the local writer, and turns them into futures. Thread-safe.
 *
 * <p>A blocking call returns a future that is already complete, so dependent stages run on the caller's thread. The {@link CallbackExecutor}
 * completes the futures of asynchronous calls.
 *
 * <p>A read must see the store's earlier asynchronous commands. If one of those in flight may change its result
 * ({@link PendingWrites}), it follows them through the command connection. Blocking commands of other threads are concurrent with a read, and never
 * delay it.
 */
final class StoreCalls {
    private static final long AWAIT_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long CALLBACKS_WAIT_NS = TimeUnit.SECONDS.toNanos(1);

    final PendingWrites pending;

    private final StoreGroup group;
    private final StoreConnection commands;
    /** Null if commands use the connection. */
    private final LocalCommands localCommands;
    /** Null if the queries of a custom state machine use a connection. */
    private final LocalQueries localQueries;
    private final LocalReads localReads;
    private final boolean isInvoker;
    /** 0 for none. */
    private final long timeoutNs;
    private final PaddedCounter incompleteFutures;
    private final PaddedCounter openCalls;
    /** The open commands that {@link #close} awaits even in an outage. Counted only on a remote client. */
    private final AtomicInteger openWrites;
    private final Call.AtLimit atLimit;
    private final AtomicBoolean usesSession;
    private final AtomicBoolean isClosed;

    StoreCalls(
        final StoreGroup group, final StoreConnection commands, final LocalCommands localCommands, final LocalReads localReads,
        final boolean isInvoker) {
        this.localCommands = localCommands;
        localQueries = group.localQueries();
        this.group = group;
        this.commands = commands;
        this.localReads = localReads;
        this.isInvoker = isInvoker;
        timeoutNs = 0;
        pending = new PendingWrites(group.writeMarks);
        incompleteFutures = new PaddedCounter();
        openCalls = new PaddedCounter();
        openWrites = new AtomicInteger();
        atLimit = group.atLimit();
        usesSession = new AtomicBoolean();
        isClosed = new AtomicBoolean();
    }

    /** Creates a view of a store's calls with a timeout. Those that may need the disk use the connection, since their caller could not leave. */
    StoreCalls(final StoreCalls store, final long timeoutNs) {
        this(store, timeoutNs, store.atLimit);
    }

    private StoreCalls(final StoreCalls store, final long timeoutNs, final Call.AtLimit atLimit) {
        this.timeoutNs = timeoutNs;
        this.atLimit = atLimit;
        localCommands = null;
        localQueries = null;
        localReads = store.localReads == null ? null : store.localReads.withoutDisk();
        group = store.group;
        commands = store.commands;
        isInvoker = store.isInvoker;
        pending = store.pending;
        incompleteFutures = store.incompleteFutures;
        openCalls = store.openCalls;
        openWrites = store.openWrites;
        usesSession = store.usesSession;
        isClosed = store.isClosed;
    }

    /** Returns a view whose remote calls never wait for room, and whose commands do not delay {@link #close} in an outage. */
    StoreCalls inBackground() {
        return commands.isRemote() ? new StoreCalls(this, timeoutNs, Call.AtLimit.EXCEED) : this;
    }

    /** Returns a view for the asynchronous steps of a caller that blocks anyway, which must not fail because too many calls are open. */
    StoreCalls waitingForRoom() {
        return atLimit == Call.AtLimit.FAIL ? new StoreCalls(this, timeoutNs, Call.AtLimit.WAIT) : this;
    }

    /** Waits for a future, unless a remote cluster does not answer or the thread is interrupted. Returns true if it is done. */
    boolean awaitOnClose(final CompletableFuture<?> future) {
        final Thread caller = Thread.currentThread();
        future.whenComplete((value, failure) -> LockSupport.unpark(caller));
        while (!future.isDone() && !commands.endsCloseWait() && !caller.isInterrupted()) {
            LockSupport.parkNanos(this, AWAIT_CHECK_NS);
        }
        return future.isDone();
    }

    ClientChannel channel() {
        return commands.client().channel();
    }

    /** Pins a state that includes the entry at {@code leastIndex}. */
    Version version(final long leastIndex) {
        RunningBodies.beforeRead();
        return TimedVersion.of(group.version(leastIndex), versionTimeoutNs());
    }

    /** Returns the limit for pinning or reading a version, or 0. There is none in the engine's process, where the caller reads the disk itself. */
    long versionTimeoutNs() {
        return commands.isRemote() ? timeoutNs : 0;
    }

    boolean hasTimeout() {
        return timeoutNs != 0;
    }

    /**
     * Returns true if a long read can run on a pinned version. That takes the key-value machine. In invoker mode it would hold up the thread that
     * runs the engine, or that must not wait in an asynchronous call.
     */
    boolean canReadBeside(final boolean isBlocking) {
        return commands.isRemote() ? isBlocking || !isInvoker : group.hasLiveState();
    }

    boolean isRemote() {
        return commands.isRemote();
    }

    /**
     * The reply with which a read that may take long begins.
     *
     * @param value the result of the read, or null if it must be read from a version that includes the read index.
     */
    record FirstReply<T>(long readIndex, T value) {
    }

    /**
     * Runs a read that may take long, unless its first reply has the result. It runs on this thread if the caller blocks and needs no timeout for the
     * disk, and otherwise on the group's thread for such reads.
     *
     * @param query reads through the pipeline instead, if a thread cannot start.
     */
    <T> CompletableFuture<T> readBeside(
        final boolean isBlocking, final CompletableFuture<FirstReply<T>> first, final LongFunction<T> read,
        final Supplier<CompletableFuture<T>> query) {
        if (isBlocking) {
            final FirstReply<T> reply = await(first);
            if (reply.value() != null) {
                return CompletableFuture.completedFuture(reply.value());
            }
            if (timeoutNs == 0 || commands.isRemote()) {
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
            CallDeadline.after(timeoutNs).limit(result.future, group.callbacks());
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
                future.completeExceptionally(caller.isInterrupted() ? interruptedError() : deadline.failure());
            } else {
                LockSupport.parkNanos(this, deadline.leftNs());
            }
        }
        return future;
    }

    /** Returns what ends a wait behind other callers, given its length, once the cluster has answered nobody for a timeout. Null if embedded. */
    LongConsumer outageCheck() {
        return commands.isRemote() ? waitedNs -> commands.silence().check(waitedNs, timeoutNs) : null;
    }

    /** Returns the reader of the live state, or null if there is none. A read may use it only if no {@link #pending} write concerns it. */
    LocalReads localReads() {
        RunningBodies.beforeRead();
        return localReads != null && !isClosed.get() && localReads.isAvailable() ? localReads : null;
    }

    /** Loads a key's pages before a blocking write; see {@link LocalReads#preload}. */
    void preload(final int tableId, final byte[] key, final byte[] plainValue) {
        if (localReads != null) {
            localReads.preload(tableId, key, plainValue);
        }
    }

    /** Runs a command that may change anything. */
    <T> CompletableFuture<T> command(final boolean isBlocking, final Call.Command command, final Call.Decoder<T> decoder) {
        return command(isBlocking ? null : pending.marksOfStore(), command, decoder);
    }

    /** @param marks describe what an asynchronous command may change; null for a blocking command. */
    <T> CompletableFuture<T> command(final long[] marks, final Call.Command command, final Call.Decoder<T> decoder) {
        group.transactions().beforeWrite();
        if (marks == null) {
            return submit(commands, Call.Kind.COMMAND, command, decoder);
        }
        return submitAsync(commands, Call.Kind.COMMAND, marks, command, decoder);
    }

    /**
     * Runs a blocking put, and returns its log index. With a local writer it bypasses {@link LocalCommands#submit}, so that it allocates nothing and
     * reaches the tree in few stack frames.
     */
    long put(final int tableId, final byte[] key, final byte[] value, final long ttlMs) {
        if (localCommands == null) {
            return putThroughConnection(tableId, key, value, ttlMs);
        }
        group.transactions().beforeWrite();
        StackGuard.requireForRequest(ThreadLocalRandom.current().nextInt());
        if (!tryBeginCall(Call.Kind.COMMAND)) {
            throw new KeyValueException(ReplyStatus.CLOSED);
        }
        try (WriteSlots.Slot slot = localCommands.slots.take()) {
            slot.encoder.put(tableId, key, value, ttlMs);
            localCommands.writer.write(slot.prepare(), null);
            return indexOf(slot.write);
        } finally {
            openCalls.decrement();
        }
    }

    private long putThroughConnection(final int tableId, final byte[] key, final byte[] value, final long ttlMs) {
        group.transactions().beforeWrite();
        commands.requireStack();
        try (PutCalls.Put put = group.putCalls.take(tableId, key, value, ttlMs)) {
            final KeyValueException unfinished = runBlocking(commands, put.call);
            if (unfinished != null) {
                throw unfinished;
            }
            if (!put.call.hasSucceeded()) {
                await(put.call.toFuture());
            }
            return put.index();
        }
    }

    private long indexOf(final LocalWrite write) {
        if (!write.isDone()) {
            throw unknownOutcome();
        }
        if (write.status() < 0) {
            throw localCommands.failure(write);
        }
        return write.index();
    }

    /** Runs a query that may read anything. */
    <T> CompletableFuture<T> query(final boolean isBlocking, final Call.Request request, final Call.Decoder<T> decoder) {
        return query(isBlocking, pending.mayChangeAnything(), request, decoder);
    }

    /** @param followsWrites true if a {@link #pending} write may change the result. */
    <T> CompletableFuture<T> query(final boolean isBlocking, final boolean followsWrites, final Call.Request request, final Call.Decoder<T> decoder) {
        RunningBodies.beforeRead();
        final StoreConnection connection = followsWrites ? commands : group.queries();
        final Call.Kind kind = followsWrites ? Call.Kind.QUERY : Call.Kind.UNORDERED_QUERY;
        return isBlocking ? submit(connection, kind, request, decoder) : submitAsync(connection, kind, null, request, decoder);
    }

    /** Runs a query of a custom state machine. The future may be incomplete even if the caller awaits it. */
    <T> CompletableFuture<T> machineQuery(final boolean isAwaited, final byte[] query, final Call.Decoder<T> decoder) {
        final boolean prefersAsync = localQueries != null && localQueries.prefersAsync();
        return query(isAwaited && !prefersAsync, new Call.MachineQuery(new UnsafeBuffer(query)), decoder);
    }

    long sync() {
        final Call.Decoder<Long> decoder = (status, index, answer) -> index;
        return await(submit(commands, Call.Kind.SYNC, out -> out.client().sync(), decoder.unsupportedAs(ApplyStatus.SESSION_EXPIRED)));
    }

    /**
     * Wraps the result of a local read in a future. An asynchronous read completes later, so that a chain of callbacks that each read does not
     * recurse.
     */
    <T> CompletableFuture<T> result(final boolean isBlocking, final T value) {
        if (isBlocking) {
            return CompletableFuture.completedFuture(value);
        }
        commands.requireStack();
        group.callbacks().throttle();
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
        final KeyValueException unfinished = runBlocking(connection, call);
        return unfinished == null ? call.toFuture() : CompletableFuture.failedFuture(unfinished);
    }

    /** Returns null once the call is done, or else why it was not begun or not awaited. */
    private KeyValueException runBlocking(final StoreConnection connection, final Call<?> call) {
        call.deadline = CallDeadline.after(timeoutNs);
        if (!tryBeginCall(call.kind)) {
            return new KeyValueException(ReplyStatus.CLOSED);
        }
        try {
            if (route(connection, call)) {
                return null;
            }
            return call.isOverdue() ? call.deadline.failure() : unknownOutcome();
        } finally {
            endCall(call.kind);
        }
    }

    private boolean route(final StoreConnection connection, final Call<?> call) {
        if (localQueries != null && call.kind == Call.Kind.UNORDERED_QUERY && call.request instanceof Call.MachineQuery) {
            return localQueries.submit(connection, call);
        }
        return localCommands != null && call.kind == Call.Kind.COMMAND ? localCommands.submit(call) : connection.submit(call);
    }

    boolean isClosed() {
        return isClosed.get();
    }

    /**
     * Counts a call as open. Returns false if the store is closed. Probe the stack first: the decrement may need more of it than the increment, and
     * {@link #close} would wait forever for a call whose decrement overflowed.
     */
    private boolean tryBeginCall(final Call.Kind kind) {
        // Increment first: either close() waits for this call, or this call sees that the store is closed.
        openCalls.increment();
        if (isRemoteWrite(kind)) {
            openWrites.incrementAndGet();
        }
        if (isClosed.get()) {
            endCall(kind);
            return false;
        }
        if (kind == Call.Kind.COMMAND && localCommands == null && !usesSession.get() && !usesSession.getAndSet(true)) {
            group.useSession();
        }
        return true;
    }

    private void endCall(final Call.Kind kind) {
        if (isRemoteWrite(kind)) {
            openWrites.decrementAndGet();
        }
        openCalls.decrement();
    }

    private boolean isRemoteWrite(final Call.Kind kind) {
        return localCommands == null && kind == Call.Kind.COMMAND && commands.isRemote() && atLimit != Call.AtLimit.EXCEED;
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
        group.callbacks().throttle();
        if (marks != null) {
            group.writeMarks.allocate(commands.client().inFlightMax());
        }
        final CallResult<T> result = new CallResult<>(marks);
        final Call<T> call = new Call<>(kind, request, decoder, result);
        call.atLimit = atLimit;
        call.isFromCallback = result.isNested;
        call.deadline = CallDeadline.after(timeoutNs);
        if (call.deadline != null) {
            call.deadline.limit(result.future, group.callbacks());
        }
        commands.reserve();
        if (!tryBeginCall(kind)) {
            commands.release();
            return closedFuture();
        }
        if (marks != null) {
            pending.add(marks);
        }
        route(connection, call);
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
            super(CallbackExecutor.isCallbackThread());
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
                throw interruptedError();
            }
            if (isInvoker) {
                idleCount = commands.drive(idleCount);
            } else {
                LockSupport.parkNanos(this, AWAIT_CHECK_NS);
            }
        }
    }

    /** Returns the failure of a call whose caller stopped waiting, because of an interrupt or because the engine failed. */
    private static KeyValueException unknownOutcome() {
        return Thread.currentThread().isInterrupted() ? interruptedError() : new KeyValueException(ReplyStatus.UNKNOWN);
    }

    private static KeyValueException interruptedError() {
        return new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while it waited; the request may take effect");
    }

    /**
     * Waits for the calls in flight, then for their callbacks. The second wait is bounded, because a callback may need a lock that the caller holds.
     * The first lasts as long as the calls do, because the caller may next close the client or the engine, which would fail those still queued.
     * If a remote cluster does not answer, it lasts only as long as the writes.
     */
    void close() {
        if (isClosed.getAndSet(true)) {
            return;
        }
        boolean isInterrupted = Thread.interrupted();
        int idleCount = 0;
        // In invoker mode, do not wait for openCalls: an unfinished blocking call is further up this thread's stack.
        while (isInvoker ? commands.isBusy() : openCalls.get() != 0) {
            if (commands.endsCloseWait() && openWrites.get() == 0) {
                break;
            }
            isInterrupted |= Thread.interrupted();
            idleCount = commands.drive(idleCount);
        }
        final long startNs = System.nanoTime();
        while (incompleteFutures.get() > 0 && !CallbackExecutor.isCallbackThread() && System.nanoTime() - startNs < CALLBACKS_WAIT_NS) {
            idleCount = commands.drive(idleCount);
        }
        group.onStoreClosed(usesSession.get());
        Threads.keepInterrupt(isInterrupted);
    }
}
