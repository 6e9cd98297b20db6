package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.CommandChanges;

import java.util.Arrays;
import java.util.List;

/**
 * Distributes the entries of one reply after another to the watches that share a request, according to each watch's filter. It works in slices,
 * because the same thread also carries the client's commands. Owned by the client's network thread.
 */
final class ReplyDelivery {
    /** Limit on entries times watches in one slice. */
    private static final int SLICE_WORK_MAX = 1 << 13;
    /**
     * A small reply that spans fewer entries than this has reached the end of the log. A member stops earlier only if the reply is full or has
     * scanned more entries.
     */
    private static final int SHORT_REPLY_ENTRIES = 200;

    private final CommandChanges operations = new CommandChanges();
    private final Bytes noCommand = new Bytes();
    private final Bytes details = new Bytes();
    /** The reply that is being delivered, or null between replies. */
    private ChangesReply reply;
    private boolean isShort;
    private boolean isBulk;
    /** The first {@link #feedCount} are the receiving watches. An element becomes null when that watch's buffer is full. */
    private ChangeFeed[] feeds = new ChangeFeed[0];
    private int feedCount;
    /** True if a watch selects by table or key. */
    private boolean isAnyKeyed;
    private boolean[] isSelectedByCommand = new boolean[0];
    private boolean[] isSelectedByDetails = new boolean[0];
    private int position;

    /**
     * @param fromIndex the first entry that the reply covers.
     * @param group the watches that take the reply. None may be at an earlier index.
     */
    void begin(final ChangesReply next, final ChangesRequest request, final long fromIndex, final List<ChangeFeed> group) {
        reply = next;
        position = 0;
        final LogTerms terms = reply.terms();
        final boolean endsAtNewTerm = terms.lastIndex() >= fromIndex && terms.earlierTerm() != terms.lastTerm();
        isShort = !endsAtNewTerm && reply.entries().capacity() < Math.min(BulkPace.UNIT_BYTES, request.replyBytes()) / 4 &&
            reply.nextIndex() - fromIndex < SHORT_REPLY_ENTRIES;
        isBulk = request.replyBytes() > BulkPace.UNIT_BYTES;
        feedCount = group.size();
        if (feeds.length < feedCount) {
            feeds = new ChangeFeed[feedCount];
            isSelectedByCommand = new boolean[feedCount];
            isSelectedByDetails = new boolean[feedCount];
        }
        isAnyKeyed = false;
        for (int i = 0; i < feedCount; i++) {
            feeds[i] = group.get(i);
            feeds[i].onServed();
            feeds[i].checkTerms(terms);
            isAnyKeyed |= feeds[i].filter().isSelective() && !feeds[i].filter().isForEvents();
        }
    }

    boolean isActive() {
        return reply != null;
    }

    /** Delivers one slice of the reply. Returns true if it was the last. */
    boolean advance() {
        for (int i = 0; i < feedCount; i++) {
            if (feeds[i] != null && !feeds[i].isDone()) {
                // A reply on the other subchannel may have dropped the terms of the entries that the watch has yet to get.
                feeds[i].checkTerms(reply.terms());
            }
        }
        for (int count = 0; count < SLICE_WORK_MAX && position < reply.entries().capacity(); count += 1 + feedCount) {
            deliverEntry();
        }
        final boolean isDone = position == reply.entries().capacity();
        for (int i = 0; i < feedCount; i++) {
            final ChangeFeed feed = feeds[i];
            if (feed != null && isDone) {
                feed.advance(reply.nextIndex());
                feed.isCaughtUp |= isShort && feed.member != null && !feed.needsOwnRequest;
            }
            if (feed != null) {
                feed.wakeReader();
            }
        }
        if (isDone) {
            end();
        }
        return isDone;
    }

    /** Drops the rest of the reply. Each watch stays at the first entry that it has not got. */
    void end() {
        reply = null;
        Arrays.fill(feeds, 0, feedCount, null);
    }

    /** Delivers the next log entry, joining its details with its command. The details come first in the reply. */
    private void deliverEntry() {
        ChangesReply.Entry entry = reply.entry(position);
        byte[] detailsCopy = null;
        details.clear();
        if (entry.term() == ChangesReply.Entry.DETAILS_TERM) {
            detailsCopy = copy(entry);
            details.wrap(reply.entries(), entry.commandOffset(), entry.commandLength());
            final ChangesReply.Entry next = reply.entry(entry.end());
            entry = next != null && next.index() == entry.index() ? next : entry;
        }
        position = entry.end();
        final boolean hasCommand = entry.term() != ChangesReply.Entry.DETAILS_TERM;
        Arrays.fill(isSelectedByCommand, 0, feedCount, false);
        Arrays.fill(isSelectedByDetails, 0, feedCount, false);
        if (isAnyKeyed && hasCommand) {
            select(operations.wrap(reply.entries(), entry.commandOffset(), entry.commandLength()), isSelectedByCommand);
        }
        if (isAnyKeyed && detailsCopy != null) {
            select(operations.wrap(noCommand, details), isSelectedByDetails);
        }
        offer(new WatchedEntry(
            entry.index(), entry.term(), entry.timestampMs(), entry.sessionId(), entry.sequenceNumber(), detailsCopy,
            hasCommand ? copy(entry) : null));
    }

    private byte[] copy(final ChangesReply.Entry entry) {
        final byte[] copy = new byte[entry.commandLength()];
        reply.entries().getBytes(entry.commandOffset(), copy);
        return copy;
    }

    /** Offers an entry to each watch that selects it, by the same rules that {@code ChangesWriter} applies on the member. */
    private void offer(final WatchedEntry entry) {
        for (int i = 0; i < feedCount; i++) {
            final ChangeFeed feed = feeds[i];
            if (feed == null) {
                continue;
            }
            final boolean isAll = !feed.filter().isSelective();
            final boolean hasCommand = entry.command() != null && (isAll || isSelectedByCommand[i]);
            final boolean hasDetails = entry.details() != null && feed.wantsDetails() &&
                (isAll || isSelectedByDetails[i] || feed.filter().matchesEvents(details));
            if ((hasCommand || hasDetails) && !feed.offer(hasCommand ? entry : entry.withoutCommand(), isBulk)) {
                feed.wakeReader();
                feeds[i] = null;
            }
        }
    }

    private void select(final CommandChanges each, final boolean[] selected) {
        while (each.next()) {
            for (int i = 0; i < feedCount; i++) {
                selected[i] = selected[i] || feeds[i] != null && feeds[i].filter().matches(each);
            }
        }
    }
}
