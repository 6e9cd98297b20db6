package io.cairn.engine.pipeline.mailbox;

import io.cairn.fsm.ReadView;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.threads.Threads;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Computes and stores digests of the state at marked log entries, so that all members digest the state at the same index. The Applier pins the state
 * at a mark and continues. A background thread, which exists only while there is work, scans the pinned state. The most recent results are kept.
 *
 * <p>Thread safe. Used only for marks and digest requests, so it may lock and allocate.
 */
public final class DigestMailbox {
    private static final int RESULTS_MAX = 16;
    private static final int VIEWS_MAX = 2;

    private final Deque<Result> results = new ArrayDeque<>();
    private final Deque<QueuedDigest> queued = new ArrayDeque<>();
    private final List<Waiting> waiting = new ArrayList<>();
    /** True from starting the background thread until it finds {@link #queued} empty. So at most one thread computes. */
    private boolean isRunning;
    /** Never cleared. Once it is set, {@link #queued} stays empty. */
    private boolean isClosed;

    /**
     * The digest of the state at a marked entry.
     *
     * @param refusal why the digest could not be computed; empty on success.
     */
    public record Result(long index, long value, String refusal) {
    }

    private record QueuedDigest(ReadView view, ToLongFunction<ReadView> digest) {
    }

    /** A request for a digest that has not been computed yet. */
    private record Waiting(long index, Consumer<Result> answer) {
    }

    /** Returns true if another digest can be queued. Called by the Applier. */
    public synchronized boolean canQueue() {
        return !isClosed && queued.size() < VIEWS_MAX;
    }

    /** Queues the digest of a pinned state, and takes ownership of the view. Called by the Applier. */
    public synchronized void enqueue(final ReadView view, final ToLongFunction<ReadView> digest) {
        if (isClosed) {
            view.close();
            return;
        }
        queued.add(new QueuedDigest(view, digest));
        if (!isRunning) {
            try {
                final Thread thread = Threads.daemon(this::compute, "cairn-digest");
                thread.setPriority(Thread.MIN_PRIORITY);
                thread.start();
                isRunning = true;
            } catch (final OutOfMemoryError noThread) {
                queued.removeLast().view().close();
                refuse(view.index(), "this member cannot start a thread; try again");
            }
        }
    }

    /** Records why no digest can be computed at this index. */
    public void refuse(final long index, final String reason) {
        publish(new Result(index, 0, reason));
    }

    private void compute() {
        for (QueuedDigest next = pollQueued(); next != null; next = pollQueued()) {
            try {
                final long value;
                try (ReadView view = next.view()) {
                    value = next.digest().applyAsLong(view);
                }
                publish(new Result(next.view().index(), value, ""));
            } catch (final DamagedPageException | OutOfMemoryError unanswered) {
                // The state is being rebuilt, or the heap is full. The request times out, as with a member that did not take the digest.
                continue;
            } catch (final RuntimeException ex) {
                refuse(next.view().index(), "the state cannot be read: " + ex.getMessage());
            }
        }
    }

    private void publish(final Result result) {
        final List<Waiting> answered;
        synchronized (this) {
            if (results.size() == RESULTS_MAX) {
                results.remove();
            }
            results.add(result);
            answered = waiting.stream().filter(one -> one.index() == result.index()).toList();
            waiting.removeAll(answered);
        }
        answered.forEach(one -> one.answer().accept(result));
    }

    private synchronized QueuedDigest pollQueued() {
        final QueuedDigest next = queued.poll();
        isRunning = next != null;
        return next;
    }

    /**
     * Requests the digest at a marked entry.
     *
     * @param answer called once, on any thread, when the result is known; never called if this member skips the digest.
     */
    public synchronized void request(final long index, final Consumer<Result> answer) {
        for (final Result one : results) {
            if (one.index() == index) {
                answer.accept(one);
                return;
            }
        }
        if (waiting.size() == RESULTS_MAX) {
            waiting.remove(0);
        }
        waiting.add(new Waiting(index, answer));
    }

    /** Stops accepting digests and closes the queued views. */
    public synchronized void close() {
        isClosed = true;
        queued.forEach(one -> one.view().close());
        queued.clear();
    }
}
