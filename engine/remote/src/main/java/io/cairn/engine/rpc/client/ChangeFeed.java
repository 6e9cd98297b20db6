package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.KeyFilter;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The state of one watch: its position, the entries buffered for its reader, and the members that failed to serve it. All members commit the same
 * entries at the same indexes, so any of them can continue the watch without gaps or duplicates. A member of another history is never used. A full
 * buffer only excludes this watch from the next requests.
 *
 * <p>Owned by the client's network thread, except for the methods that the reader (the application's thread) calls.
 */
final class ChangeFeed {
    private static final long INVOKER_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    final WatchRefusals refusals = new WatchRefusals();

    /** The member that this watch reads from, or null while it moves to another. */
    MemberWatches member;
    /** The member that this watch is moving to, and the time at which it moves. */
    String target;
    long reassignAtNs;
    /** True if the last reply reached the end of the member's log. */
    boolean isCaughtUp;
    /** True if the member's outstanding long poll still includes this watch. */
    boolean isInLongPoll;
    /** True if the next request must not be shared. A shared request was refused, and another watch may have been the cause. */
    boolean needsOwnRequest;
    /** The number of the last catch-up request that served this watch, for round-robin scheduling. */
    long lastServedRound;

    private final Watches watches;
    private final KeyFilter filter;
    private final Queue<WatchedEntry> bufferedEntries = new ConcurrentLinkedQueue<>();
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final AtomicLong historyId = new AtomicLong();
    /** It covers an entry before the reader can get that entry. */
    private final TermRuns terms = new TermRuns();
    private volatile boolean isUndone;
    /** True if this feed only asks for the current position. It finishes when it has that. */
    private volatile boolean wantsPosition;
    private volatile StreamPosition position;
    /** Every selected entry before this one has been added to {@link #bufferedEntries}. */
    private volatile long nextIndex;
    private volatile boolean wantsDetails;
    private volatile boolean isStarted;
    private volatile boolean isFull;
    private volatile boolean isEnded;
    private volatile boolean isFinished;
    private volatile WatchRefusals.Refusal failure;
    /** The history id of a member that was skipped for having another history since the last reply, or 0 if there was none. */
    private volatile long otherHistoryId;
    private volatile Thread waiter;

    ChangeFeed(final Watches watches, final long fromIndex, final KeyFilter filter) {
        this.watches = watches;
        this.filter = filter;
        nextIndex = fromIndex;
    }

    /** Starts fetching entries. Called by the reader. */
    void start(final boolean withDetails) {
        wantsDetails = withDetails;
        isStarted = true;
        watches.wake();
    }

    /** Asks for the current position instead of entries. Called by the reader, in place of {@link #start}. */
    void startForPosition() {
        wantsPosition = true;
        start(false);
    }

    boolean wantsPosition() {
        return wantsPosition;
    }

    /** Returns the position that was asked for, or null. Called by the reader. */
    StreamPosition position() {
        return position;
    }

    /** Sets the history that the watch must read from. Called by the reader, before {@link #start}. */
    void requireHistory(final long required) {
        historyId.set(required);
    }

    /** Sets the term that the entry before the first must have. Called by the reader, before {@link #start}. */
    void requireTerm(final long required) {
        terms.begin(nextIndex - 1, required);
    }

    /** Returns the term of an entry that the watch has passed, or 0. Any thread may call this. */
    long termOf(final long index) {
        return terms.termOf(index);
    }

    /** Returns why this watch must not take a reply, whose terms cannot show that it continues the watch; null if it may. */
    WatchRefusals.Refusal objectionTo(final ChangesReply reply) {
        if (reply.terms().lastTerm() == 0) {
            return new WatchRefusals.Refusal(WatchRefusals.Cause.BUSY, "member " + member.target() + " does not know the terms of its entries yet");
        }
        final long index = nextIndex - 1;
        final boolean isUnchecked = termOf(index) != 0 && index <= reply.terms().lastIndex() && reply.terms().termOf(index) == 0;
        return isUnchecked ? new WatchRefusals.Refusal(WatchRefusals.Cause.COMPACTED, "") : null;
    }

    /** Takes the terms of a reply, before its entries. Ends the watch if the member's log lacks the last entry that the watch has passed. */
    void checkTerms(final LogTerms replied) {
        final long index = nextIndex - 1;
        if (wantsPosition) {
            position = new StreamPosition(historyId.get(), replied.lastIndex(), replied.lastTerm());
            close();
        } else if (replied.excludes(index, termOf(index))) {
            isUndone = true;
            failure = new WatchRefusals.Refusal(WatchRefusals.Cause.REFUSED, "");
            close();
        } else if (index <= replied.lastIndex()) {
            // An earlier reply may have described entries for which the buffer had no room.
            terms.truncate(index);
            noteTerm(index, replied.termOf(index));
            noteTerm(replied.lastIndex(), replied.lastTerm());
        }
    }

    private void noteTerm(final long index, final long term) {
        if (term > termOf(index)) {
            terms.begin(index, term);
        }
    }

    /** Removes and returns the next buffered entry, or null if there is none. Called by the reader. */
    WatchedEntry poll() {
        final WatchedEntry entry = bufferedEntries.poll();
        if (entry != null && bufferedBytes.addAndGet(-entry.sizeBytes()) <= watches.bufferBytes() / 2 && isFull) {
            isFull = false;
            watches.wake();
        }
        return entry;
    }

    /** Parks the reader until an entry arrives or the timeout passes. Parks only briefly if the reader's thread must run the network itself. */
    void await(final long timeoutNs) {
        waiter = Thread.currentThread();
        if (bufferedEntries.isEmpty() && !isFinished) {
            LockSupport.parkNanos(this, watches.isRunByAnotherThread() ? timeoutNs : Math.min(timeoutNs, INVOKER_PAUSE_NS));
        }
        waiter = null;
    }

    /** Cancels the watch and discards its buffered entries. Called by the reader. */
    void end() {
        isEnded = true;
        bufferedEntries.clear();
        watches.wake();
    }

    /** Returns true once no more entries will be added. Called by the reader. */
    boolean isFinished() {
        return isFinished;
    }

    /** Returns the refusal that ended the watch, or null if the client was closed. Called by the reader. */
    WatchRefusals.Refusal failure() {
        return failure;
    }

    /** Creates the exception for a {@link #failure} other than compaction. Called by the reader. */
    EngineException exception() {
        if (isUndone) {
            return new HistoryChangedException(new StreamPosition(historyId.get(), nextIndex - 1, termOf(nextIndex - 1)));
        }
        if (failure.cause() == WatchRefusals.Cause.LAGGING) {
            return new EngineException("no reachable member is up to date for this change stream: " + failure.text() +
                "; check cairn cluster status, then subscribe again from position()");
        }
        if (otherHistoryId != 0) {
            return new HistoryChangedException("the change stream", historyId.get(), otherHistoryId);
        }
        return new EngineException("no member shows its changes to this client: " + failure.text());
    }

    /** Any thread may call this. */
    long nextIndex() {
        return nextIndex;
    }

    /** Any thread may call this. */
    long historyId() {
        return historyId.get();
    }

    KeyFilter filter() {
        return filter;
    }

    boolean wantsDetails() {
        return wantsDetails;
    }

    boolean isStarted() {
        return isStarted;
    }

    boolean isDone() {
        return isFinished || isEnded;
    }

    /** Binds the watch to the first member's history, unless the reader has already chosen one. */
    void bindHistory(final long memberHistoryId) {
        historyId.compareAndSet(0, memberHistoryId);
    }

    /** Returns true if the buffer has room for another request. If not, the reader wakes the network thread once it has made room. */
    boolean hasBufferSpace() {
        if (bufferedBytes.get() <= watches.bufferBytes() / 2) {
            return true;
        }
        isCaughtUp = false;
        isFull = true;
        // Check again, because the reader may have made room before it could see the flag.
        return bufferedBytes.get() <= watches.bufferBytes() / 2;
    }

    /**
     * Buffers an entry, ignoring duplicates. Returns false if the buffer is full; the entry is then requested again later.
     *
     * @param isBulk true if the reply may be as long as the buffer, which then takes twice its share.
     */
    boolean offer(final WatchedEntry entry, final boolean isBulk) {
        if (entry.index() < nextIndex) {
            return true;
        }
        if (isDone() || bufferedBytes.get() >= (isBulk ? 2 : 1) * watches.bufferBytes()) {
            isCaughtUp = false;
            advance(entry.index());
            return false;
        }
        bufferedBytes.addAndGet(entry.sizeBytes());
        bufferedEntries.add(entry);
        nextIndex = entry.index() + 1;
        return true;
    }

    /** Advances the position. All selected entries before {@code index} must already have been added. */
    void advance(final long index) {
        if (index > nextIndex && !isDone()) {
            nextIndex = index;
        }
    }

    void wakeReader() {
        if (waiter != null && !bufferedEntries.isEmpty()) {
            LockSupport.unpark(waiter);
        }
    }

    void onServed() {
        otherHistoryId = 0;
        refusals.clear();
        needsOwnRequest = false;
    }

    void onOtherHistory(final long id) {
        otherHistoryId = id;
    }

    /** Records that a member cannot serve this watch, and ends the watch if no other will. */
    void skipMember(final String failed, final WatchRefusals.Refusal why, final List<String> targets, final long timeoutNs, final long nowNs) {
        final WatchRefusals.Refusal last = refusals.add(failed, why, targets, timeoutNs, nowNs);
        if (last != null) {
            failure = last;
            close();
        }
    }

    /** Ends the watch and wakes its reader. Any thread may call this. */
    void close() {
        isFinished = true;
        LockSupport.unpark(waiter);
    }
}
