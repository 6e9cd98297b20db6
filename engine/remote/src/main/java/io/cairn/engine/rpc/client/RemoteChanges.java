package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.Changes;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A stream of committed changes from a remote cluster. A poll never blocks: it delivers the entries that the client's network thread has buffered.
 * Not thread-safe.
 */
final class RemoteChanges implements Changes {
    private final ChangeFeed feed;
    private final Runnable driver;
    private final UnsafeBuffer details = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer command = new UnsafeBuffer(0, 0);
    /** An entry that was taken from the feed but not delivered yet, because the handler threw. */
    private WatchedEntry entry;
    private long nextIndex;
    private long sessionId;
    private long sequenceNumber;
    private boolean isClosed;
    private boolean isStarted;
    private boolean hasDetails;

    RemoteChanges(final ChangeFeed feed, final long fromIndex, final Runnable driver) {
        this.feed = feed;
        this.driver = driver;
        nextIndex = fromIndex;
    }

    ChangeFeed feed() {
        return feed;
    }

    @Override
    public int pollAll(final Handler handler, final int limit) {
        throw new IllegalArgumentException("a cluster sends only the commands that took effect, but this handler's wantsEffectsOnly is false; " +
            "remove that override, or subscribe to a member's StorageEngine");
    }

    @Override
    public int pollEffects(final Handler handler, final int limit) {
        if (isClosed) {
            return CLOSED;
        }
        if (!isStarted) {
            isStarted = true;
            hasDetails = handler.wantsDetails();
            feed.start(hasDetails);
        } else if (handler.wantsDetails() && !hasDetails) {
            throw new IllegalStateException("this stream was first polled with a handler that takes no details; subscribe again from position()");
        }
        final int count = deliverBuffered(handler, limit);
        if (count != 0 || limit <= 0) {
            return count;
        }
        driver.run();
        return deliverBuffered(handler, limit);
    }

    private int deliverBuffered(final Handler handler, final int limit) {
        // Read these before the queue. If the queue is then empty, every entry before this index has been delivered.
        final boolean isOver = feed.isFinished();
        final long feedIndex = feed.nextIndex();
        int count = 0;
        while (count < limit && !isClosed) {
            entry = entry == null ? feed.poll() : entry;
            if (entry == null) {
                return onEmpty(count, isOver, feedIndex);
            }
            deliverEntry(handler);
            nextIndex = entry.index() + 1;
            entry = null;
            count++;
        }
        return count;
    }

    private int onEmpty(final int count, final boolean isOver, final long feedIndex) {
        if (feedIndex > nextIndex) {
            // The entries in between were not selected.
            nextIndex = feedIndex;
            return Math.max(1, count);
        }
        if (count > 0 || !isOver) {
            return count;
        }
        if (feed.failure() == null) {
            return CLOSED;
        }
        if (feed.failure().cause() == WatchRefusals.Cause.COMPACTED) {
            return COMPACTED;
        }
        throw feed.exception();
    }

    /** Delivers the details and the command of one entry together. If the handler throws, both are delivered again. */
    private void deliverEntry(final Handler handler) {
        if (entry.details() != null && handler.wantsDetails()) {
            details.wrap(entry.details());
            handler.onDetails(entry.index(), entry.timestampMs(), details, 0, entry.details().length);
        }
        if (entry.command() != null) {
            sessionId = entry.sessionId();
            sequenceNumber = entry.sequenceNumber();
            command.wrap(entry.command());
            handler.onCommand(entry.index(), entry.term(), entry.timestampMs(), command, 0, entry.command().length);
        }
    }

    @Override
    public void await(final long timeoutNs) {
        feed.await(timeoutNs);
    }

    @Override
    public long historyId() {
        return feed.historyId();
    }

    @Override
    public void requireHistory(final long historyId) {
        feed.requireHistory(historyId);
    }

    @Override
    public void requireTerm(final long term) {
        feed.requireTerm(term);
    }

    @Override
    public long termOf(final long index) {
        return feed.termOf(index);
    }

    @Override
    public long sessionId() {
        return sessionId;
    }

    @Override
    public long sequenceNumber() {
        return sequenceNumber;
    }

    @Override
    public long nextIndex() {
        return nextIndex;
    }

    @Override
    public void close() {
        isClosed = true;
        feed.end();
    }
}
