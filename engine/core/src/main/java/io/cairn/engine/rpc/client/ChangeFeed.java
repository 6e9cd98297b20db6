package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.KeyFilter;

import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * One watch: its position, the entries that wait for its reader, and the members that could not serve it. All members commit the same entries at the
 * same indices, so any of them continues it without a gap or a repetition. A member of another history is never used.
 *
 * <p>Owner: the client's thread, except for the methods marked as the reader's. A full buffer only takes this watch out of the next requests.
 */
final class ChangeFeed {
    private static final long DRIVEN_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The member that it reads from; null while it moves to another. */
    MemberWatches member;
    /** Where it moves to, and when. */
    String target;
    long moveNs;
    /** Whether its last reply reached the end of the member's log. */
    boolean isCaughtUp;
    /** Whether the member's outstanding long poll includes it. */
    boolean isInTail;
    /** A shared request was refused, perhaps because of another watch, so the next one is not shared. */
    boolean isAlone;
    /** Number of the last catch-up request that included it. */
    long turn;

    private final Watches watches;
    private final KeyFilter filter;
    private final Queue<WatchedEntry> ready = new ConcurrentLinkedQueue<>();
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final AtomicLong historyId = new AtomicLong();
    /** The members that could not serve it since one last did, or since the first refusal. */
    private final Set<String> skipped = new HashSet<>();
    /** Their most definite reason; null if none was definite. */
    private ChangesReply refusal;
    private boolean isLagging;
    private long laggingSinceNs;
    /** Every selected entry before this one has been added to {@link #ready}. */
    private volatile long nextIndex;
    private volatile boolean wantsDetails;
    private volatile boolean isStarted;
    private volatile boolean isFull;
    private volatile boolean isEnded;
    private volatile boolean isOver;
    private volatile ChangesReply failure;
    /** Of a member that was skipped since the last reply; 0 if none was. */
    private volatile long otherHistoryId;
    private volatile Thread waiter;

    ChangeFeed(final Watches watches, final long fromIndex, final KeyFilter filter) {
        this.watches = watches;
        this.filter = filter;
        nextIndex = fromIndex;
    }

    /** Reader: starts the requests. */
    void start(final boolean withDetails) {
        wantsDetails = withDetails;
        isStarted = true;
        watches.wake();
    }

    /** Reader, before {@link #start}. */
    void requireHistory(final long required) {
        historyId.set(required);
    }

    /** Reader: @return the next entry, or null. */
    WatchedEntry take() {
        final WatchedEntry entry = ready.poll();
        if (entry != null && bufferedBytes.addAndGet(-entry.sizeBytes()) <= watches.bufferBytes() / 2 && isFull) {
            isFull = false;
            watches.wake();
        }
        return entry;
    }

    /** Reader: parks until there is an entry, or briefly if this thread has to run the network itself. */
    void await(final long timeoutNs) {
        waiter = Thread.currentThread();
        if (ready.isEmpty() && !isOver) {
            LockSupport.parkNanos(this, watches.isRunByAnotherThread() ? timeoutNs : Math.min(timeoutNs, DRIVEN_PAUSE_NS));
        }
        waiter = null;
    }

    /** Reader: no more is wanted. */
    void end() {
        isEnded = true;
        ready.clear();
        watches.wake();
    }

    /** Reader: @return true once nothing more is added. */
    boolean isOver() {
        return isOver;
    }

    /** Reader: @return why it is over; null if the client was closed. */
    ChangesReply failure() {
        return failure;
    }

    /** Reader: the exception for a {@link #failure} other than compaction. */
    EngineException exception() {
        if (failure.code() == ChangesReply.LAGGING) {
            return new EngineException("no reachable member is up to date for this change stream: " + failure.text() +
                "; check cairn cluster status, then subscribe again from nextIndex()");
        }
        if (otherHistoryId != 0) {
            return new HistoryChangedException("the change stream", historyId.get(), otherHistoryId);
        }
        return new EngineException("no member shows its changes to this client: " + failure.text());
    }

    /** Any thread. */
    long nextIndex() {
        return nextIndex;
    }

    /** Any thread. */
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
        return isOver || isEnded;
    }

    /** The first member decides the history, unless the reader has. */
    void bind(final long memberHistoryId) {
        historyId.compareAndSet(0, memberHistoryId);
    }

    /** @return whether to request more for it. If not, the reader wakes the client's thread once it has made room. */
    boolean hasRoom() {
        if (bufferedBytes.get() <= watches.bufferBytes() / 2) {
            return true;
        }
        isCaughtUp = false;
        isFull = true;
        // The reader may have made room before it could see the flag.
        return bufferedBytes.get() <= watches.bufferBytes() / 2;
    }

    /** @return false if the buffer is full; the entry is then requested again. One that was added before is ignored. */
    boolean offer(final WatchedEntry entry) {
        if (entry.index() < nextIndex) {
            return true;
        }
        if (isDone() || bufferedBytes.get() >= watches.bufferBytes()) {
            isCaughtUp = false;
            advance(entry.index());
            return false;
        }
        bufferedBytes.addAndGet(entry.sizeBytes());
        ready.add(entry);
        nextIndex = entry.index() + 1;
        return true;
    }

    /** No selected entry before this index remains to be added. */
    void advance(final long index) {
        if (index > nextIndex && !isDone()) {
            nextIndex = index;
        }
    }

    void wakeReader() {
        if (waiter != null && !ready.isEmpty()) {
            LockSupport.unpark(waiter);
        }
    }

    void onServed() {
        otherHistoryId = 0;
        skipped.clear();
        refusal = null;
        isAlone = false;
        isLagging = false;
    }

    void onOtherHistory(final long id) {
        otherHistoryId = id;
    }

    /**
     * A member cannot serve this watch. One member does not speak for the others, so the watch fails only when all have been tried: at once if one
     * has refused it, and after the timeout if one lags. It outlasts members that are down or have no leader.
     *
     * @param why null for no definite reason.
     * @return whether all members have been tried.
     */
    boolean skip(final String failed, final ChangesReply why, final List<String> targets, final long timeoutNs, final long nowNs) {
        if (refusal == null && why != null && why.code() != ChangesReply.LAGGING) {
            // Members that were down before the first refusal may be back.
            skipped.clear();
        }
        skipped.add(failed);
        final boolean isAll = skipped.containsAll(targets);
        if (why != null && why.code() == ChangesReply.LAGGING) {
            laggingSinceNs = isLagging ? laggingSinceNs : nowNs;
            isLagging = true;
            refusal = refusal == null && isAll && nowNs - laggingSinceNs > timeoutNs ? why : refusal;
        } else if (why != null && (refusal == null || why.code() == ChangesReply.COMPACTED)) {
            refusal = why;
        }
        if (isAll && refusal != null) {
            failure = refusal;
            close();
        }
        return isAll;
    }

    /** Any thread. */
    void close() {
        isOver = true;
        LockSupport.unpark(waiter);
    }
}
