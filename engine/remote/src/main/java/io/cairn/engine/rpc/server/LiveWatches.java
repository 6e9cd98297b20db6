package io.cairn.engine.rpc.server;

import io.cairn.engine.node.changes.RecentChanges;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.rpc.protocol.ChangesFrame;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesWriter;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Serves the watch requests that are up to date, from memory, in the duty cycle that has applied their entries. A standing request gets a reply for
 * each batch until its credit or its time is used. Owned by the Sequencer thread.
 *
 * <p>All requests together get a fixed budget in each cycle, and take turns if it is short. A request goes to the thread that reads the log if it
 * would need more than a whole budget, or anything but recent entries of one term. A client that does not read gets its last reply.
 */
final class LiveWatches {
    /** The budget of a cycle, in bytes of entries that are read. */
    static final int CYCLE_BYTES = RecentChanges.CAPACITY / 2;
    /** What a reply or a hand-over takes of that budget, for its system call. */
    static final int REPLY_COST_BYTES = CYCLE_BYTES / 8;

    /** Evaluating this many filters counts as reading the entry once more. */
    private static final int FILTERS_PER_READ = 8;
    /** What the headers of a reply's message take of the credit. */
    private static final int MESSAGE_BYTES = 128;

    private final PipelinePositions positions;
    private final ChangesWriter writer;
    private final Consumer<PendingWatch> catchUp;
    private final RecentChanges recent;
    private final ChangesFrame frame = new ChangesFrame(0);
    /** In the order of their next turns. */
    private final Deque<PendingWatch> watches = new ArrayDeque<>();
    private long budgetBytes;
    /** No request needs a turn before an entry after this one is applied, or before {@link #dueNs}. */
    private long servedIndex;
    private long dueNs;
    /** True if the budget has ended the last round before all had their turn. */
    private boolean isOverloaded;

    /** @param catchUp takes the requests that cannot be served here. */
    LiveWatches(final PipelinePositions positions, final ChangesWriter writer, final Consumer<PendingWatch> catchUp) {
        this.positions = positions;
        this.writer = writer;
        this.catchUp = catchUp;
        recent = new RecentChanges(positions);
    }

    int size() {
        return watches.size();
    }

    void add(final PendingWatch watch) {
        recent.enable();
        positions.hasLiveWatches = true;
        watches.add(watch);
        servedIndex = -1;
    }

    void renewBudget() {
        budgetBytes = CYCLE_BYTES;
    }

    /** Gives each request a turn, as far as the budget goes. Returns the amount of work done. */
    int serve(final long nowNs) {
        final long lastIndex = recent.lastIndex();
        if (lastIndex == servedIndex && nowNs - dueNs < 0) {
            return 0;
        }
        final long budgetBefore = budgetBytes;
        isOverloaded = !tryRound(lastIndex, nowNs);
        servedIndex = isOverloaded ? -1 : lastIndex;
        positions.hasLiveWatches = !watches.isEmpty();
        return budgetBytes < budgetBefore ? 1 : 0;
    }

    private boolean tryRound(final long lastIndex, final long nowNs) {
        long waitNs = Long.MAX_VALUE;
        for (int left = watches.size(); left > 0; left--) {
            final PendingWatch watch = watches.element();
            final long readBytes = readCostOf(watch, lastIndex);
            final boolean isTooMuch = readBytes + REPLY_COST_BYTES > CYCLE_BYTES;
            if (budgetBytes < REPLY_COST_BYTES + (isTooMuch ? 0 : readBytes)) {
                return false;
            }
            watches.remove();
            if (isTooMuch) {
                handOver(watch);
            } else if (takeTurn(watch, lastIndex, readBytes, nowNs)) {
                watches.add(watch);
                waitNs = Math.min(waitNs, watch.deadlineNs - nowNs);
            }
        }
        dueNs = nowNs + waitNs;
        return true;
    }

    private long readCostOf(final PendingWatch watch, final long lastIndex) {
        return watch.nextIndex > lastIndex ? 0 : recent.bytesFrom(watch.nextIndex) * (1 + watch.filters.size() / FILTERS_PER_READ);
    }

    /** Returns true if the request stays here. */
    private boolean takeTurn(final PendingWatch watch, final long lastIndex, final long readBytes, final long nowNs) {
        if (watch.nextIndex == lastIndex + 1 && !watch.isLate(nowNs)) {
            return true;
        }
        budgetBytes -= readBytes;
        final long term = watch.nextIndex > lastIndex + 1 ? 0 : positions.appliedTerms.termOf(watch.nextIndex - 1);
        if (term == 0 || !tryCollect(watch, lastIndex, term)) {
            handOver(watch);
            return false;
        }
        watch.nextIndex = lastIndex + 1;
        return writer.length() == 0 && !watch.isLate(nowNs) || reply(watch, term, nowNs);
    }

    /** Returns false if the entries are not all in memory, or need more than one plain reply. */
    private boolean tryCollect(final PendingWatch watch, final long lastIndex, final long term) {
        writer.begin(watch.request, watch.filters, recent);
        try {
            return recent.tryRead(watch.nextIndex, lastIndex, term, writer) && !writer.isComplete();
        } catch (final RuntimeException ex) {
            // No entry may stop the Sequencer. The other thread meets the same error, and tells the client.
            return false;
        }
    }

    /**
     * Returns true if the request still stands. None does under overload: a client that must ask again takes longer batches, and so fewer turns.
     */
    private boolean reply(final PendingWatch watch, final long term, final long nowNs) {
        budgetBytes -= REPLY_COST_BYTES;
        watch.creditBytes -= MESSAGE_BYTES + writer.length();
        final boolean mayStand = watch.creditBytes > 0 && !watch.isLate(nowNs);
        if (mayStand && !isOverloaded && watch.replies.isReady()) {
            writer.encode(ChangesReply.PUSHED, term, watch.pushedIndex, frame);
            watch.pushedIndex = watch.nextIndex;
            watch.replies.push(frame.buffer(), frame.length(), nowNs);
            return true;
        }
        writer.encode(ChangesReply.OK, term, watch.pushedIndex, frame);
        watch.replies.complete(frame.toArray());
        return false;
    }

    private void handOver(final PendingWatch watch) {
        budgetBytes -= REPLY_COST_BYTES;
        catchUp.accept(watch);
    }

    /** Hands all requests over, regardless of the budget. */
    void handOverAll() {
        while (!watches.isEmpty()) {
            catchUp.accept(watches.remove());
        }
        positions.hasLiveWatches = false;
    }
}
