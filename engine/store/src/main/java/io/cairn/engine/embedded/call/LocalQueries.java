package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.MachineReader;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.signal.Backoff;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.threads.VirtualThreads;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs the queries of a custom state machine through a {@link MachineReader}, and through a connection only if that declines. Thread-safe.
 *
 * <p>A blocking query runs on its caller's thread. An asynchronous one must not, and the engine's thread may be inside an fsync. So if commits wait
 * for fsyncs, the callback threads run those queries, one at a time and in order.
 */
final class LocalQueries {
    /** Queries beyond this backlog use the connection, whose window makes their callers wait. */
    private static final long BACKLOG_BYTES_MAX = 16 << 20;
    private static final int OVERHEAD_BYTES = 256;
    private static final long CLOSE_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

    private final MachineReader reader;
    private final WriteSlots slots;
    private final CallbackThreads callbacks;
    private final boolean commitsWaitForFsync;
    private final Queue<Queued<?>> backlog = new ConcurrentLinkedQueue<>();
    /** Counts a query after it is queued and until it is answered. {@link #runNext} is scheduled or running exactly while this is positive. */
    private final AtomicInteger backlogCount = new AtomicInteger();
    private final AtomicLong backlogBytes = new AtomicLong();
    private final Callback runNext = new Callback(true) {
        @Override
        void run() {
            answer(backlog.poll());
            if (backlogCount.decrementAndGet() > 0) {
                callbacks.execute(this);
            }
        }
    };
    private volatile boolean isClosing;

    private record Queued<T>(StoreConnection connection, Call<T> call, Call<T> blocking, long bytes) {
    }

    LocalQueries(final MachineReader reader, final WriteSlots slots, final CallbackThreads callbacks, final boolean commitsWaitForFsync) {
        this.reader = reader;
        this.slots = slots;
        this.callbacks = callbacks;
        this.commitsWaitForFsync = commitsWaitForFsync;
    }

    /** Returns true if this thread should await an asynchronous query instead of making a blocking one, because it may not take the lock. */
    boolean prefersAsync() {
        return commitsWaitForFsync && VirtualThreads.isCurrent();
    }

    /** Has the contract of {@link StoreConnection#submit}. The call's request is a {@link Call.MachineQuery}. */
    boolean submit(final StoreConnection connection, final Call<?> call) {
        final UnsafeBuffer query = ((Call.MachineQuery)call.request).bytes();
        final boolean isTaken = call.isBlocking() ? tryRun(call, query) : tryQueue(connection, call, query);
        return isTaken || connection.submit(call);
    }

    private boolean tryRun(final Call<?> call, final UnsafeBuffer query) {
        try (WriteSlots.Slot slot = slots.take()) {
            slot.encoder.copy(query, query.capacity());
            final LocalWrite request = slot.prepare();
            if (reader.tryQuery(request)) {
                call.complete(request.status(), request.index(), new KeyValueReplies().wrap(request.buffer(), 0, request.length()));
            }
        } catch (final KeyValueException tooLarge) {
            call.fail(tooLarge);
        }
        return call.isDone;
    }

    private <T> boolean tryQueue(final StoreConnection connection, final Call<T> call, final UnsafeBuffer query) {
        final long bytes = (long)OVERHEAD_BYTES + query.capacity();
        if (!commitsWaitForFsync || isClosing || backlogBytes.get() + bytes > BACKLOG_BYTES_MAX) {
            return false;
        }
        call.isSent = true;
        try {
            backlog.add(new Queued<>(connection, call, call.blockingCopy(new Call.MachineQuery(new UnsafeBuffer(query.byteArray().clone()))), bytes));
        } catch (final VirtualMachineError | LinkageError ex) {
            call.fail(ex);
            return true;
        }
        backlogBytes.addAndGet(bytes);
        if (backlogCount.getAndIncrement() == 0) {
            callbacks.execute(runNext);
        }
        return true;
    }

    private <T> void answer(final Queued<T> query) {
        backlogBytes.addAndGet(-query.bytes);
        try {
            if (!submit(query.connection, query.blocking)) {
                throw new KeyValueException(ReplyStatus.UNKNOWN);
            }
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            query.call.fail(ex);
            return;
        }
        query.call.completeAs(query.blocking);
    }

    /** Waits for the queued queries, for a limited time, because a closing engine answers the requests that it has accepted. */
    void drain() {
        isClosing = true;
        final long startNs = System.nanoTime();
        int idleCount = 0;
        while (backlogCount.get() > 0 && System.nanoTime() - startNs < CLOSE_WAIT_NS) {
            idleCount = Backoff.pause(idleCount);
        }
    }
}
