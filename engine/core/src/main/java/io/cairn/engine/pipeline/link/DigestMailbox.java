package io.cairn.engine.pipeline.link;

import io.cairn.fsm.ReadView;
import io.cairn.fsm.page.DamagedPageException;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Digests at entries that the log marks: every member takes its own exactly there, however fast it applies. The Applier pins the state at a mark and
 * goes on; a thread that lives for as long as there is one to compute walks it. The newest few are kept.
 *
 * <p>Thread safe. Called for a mark and a question only.
 */
public final class DigestMailbox {
    private static final int KEPT = 16;
    private static final int VIEWS_MAX = 2;

    private final Deque<Result> known = new ArrayDeque<>();
    private final Deque<Due> due = new ArrayDeque<>();
    private final List<Waiting> waiting = new ArrayList<>();
    private boolean isRunning;
    private boolean isClosed;

    /**
     * The digest at a mark.
     *
     * @param refusal why there is none; empty if there is one.
     */
    public record Result(long index, long value, String refusal) {
    }

    private record Due(ReadView view, ToLongFunction<ReadView> digest) {
    }

    /** Somebody who asked for what is not known yet. */
    private record Waiting(long index, Consumer<Result> answer) {
    }

    /** Applier: is there room for another? */
    public synchronized boolean takes() {
        return !isClosed && due.size() < VIEWS_MAX;
    }

    /** Applier: the state at a mark, pinned, and how its digest is computed. */
    public synchronized void take(final ReadView view, final ToLongFunction<ReadView> digest) {
        if (isClosed) {
            view.close();
            return;
        }
        due.add(new Due(view, digest));
        if (!isRunning) {
            final Thread thread = new Thread(this::compute, "cairn-digest");
            thread.setDaemon(true);
            thread.setPriority(Thread.MIN_PRIORITY);
            thread.start();
            isRunning = true;
        }
    }

    /** Applier: the state at this mark has no digest. */
    public void refuse(final long index, final String reason) {
        publish(new Result(index, 0, reason));
    }

    private void compute() {
        for (Due next = next(); next != null; next = next()) {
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
            if (known.size() == KEPT) {
                known.remove();
            }
            known.add(result);
            answered = waiting.stream().filter(one -> one.index() == result.index()).toList();
            waiting.removeAll(answered);
        }
        answered.forEach(one -> one.answer().accept(result));
    }

    private synchronized Due next() {
        final Due next = due.poll();
        isRunning = next != null;
        return next;
    }

    /**
     * Ask for the digest at a mark.
     *
     * @param answer called once, at once or when it is known, on any thread; never where this member does not take it.
     */
    public synchronized void ask(final long index, final Consumer<Result> answer) {
        for (final Result one : known) {
            if (one.index() == index) {
                answer.accept(one);
                return;
            }
        }
        if (waiting.size() == KEPT) {
            waiting.remove(0);
        }
        waiting.add(new Waiting(index, answer));
    }

    /** Nothing more is taken; what is pinned is let go. */
    public synchronized void close() {
        isClosed = true;
        due.forEach(one -> one.view().close());
        due.clear();
    }
}
