package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.CommandChanges;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.List;

/**
 * Distributes the entries of one reply to the watches that shared its request, according to each watch's filter. It works in slices, because the same
 * thread also carries the client's commands. Owned by the client's network thread.
 */
final class ReplyDelivery {
    /** Limit on entries times watches in one slice. */
    private static final int SLICE_WORK_MAX = 1 << 13;
    /**
     * A small reply that spans fewer entries than this has reached the end of the log. A member stops earlier only if the reply is full or has
     * scanned more entries.
     */
    private static final int SHORT_REPLY_ENTRIES = 200;

    private final ChangesReply reply;
    private final boolean isShort;
    private final boolean isBulk;
    /** The receiving watches. An element becomes null when that watch's buffer is full. */
    private final ChangeFeed[] feeds;
    private final boolean isAnySelective;
    private final boolean[] isSelectedByCommand;
    private final boolean[] isSelectedByDetails;
    private final CommandChanges operations = new CommandChanges();
    private final Bytes bytes = new Bytes();
    private final Bytes details = new Bytes();
    private int position;

    /** @param group the watches that shared the request. None may be at an index before the request's. */
    ReplyDelivery(final ChangesReply reply, final ChangesRequest request, final List<ChangeFeed> group) {
        this.reply = reply;
        final LogTerms terms = reply.terms();
        final boolean endsAtNewTerm = terms.lastIndex() >= request.fromIndex() && terms.earlierTerm() != terms.lastTerm();
        isShort = !endsAtNewTerm && reply.entries().capacity() < Math.min(BulkPace.UNIT_BYTES, request.replyBytes()) / 4 &&
            reply.nextIndex() - request.fromIndex() < SHORT_REPLY_ENTRIES;
        isBulk = request.replyBytes() > BulkPace.UNIT_BYTES;
        feeds = group.toArray(new ChangeFeed[0]);
        isAnySelective = group.stream().anyMatch(feed -> feed.filter().isSelective());
        isSelectedByCommand = new boolean[feeds.length];
        isSelectedByDetails = new boolean[feeds.length];
        group.forEach(ChangeFeed::onServed);
        group.forEach(feed -> feed.checkTerms(terms));
    }

    /** Delivers one slice of the reply. Returns true if it was the last. */
    boolean advance() {
        for (int count = 0; count < SLICE_WORK_MAX && position < reply.entries().capacity(); count += 1 + feeds.length) {
            deliver(nextEntry());
        }
        final boolean isDone = position == reply.entries().capacity();
        for (final ChangeFeed feed : feeds) {
            if (feed != null && isDone) {
                feed.advance(reply.nextIndex());
                feed.isCaughtUp |= isShort && feed.member != null && !feed.needsOwnRequest;
            }
            if (feed != null) {
                feed.wakeReader();
            }
        }
        return isDone;
    }

    /** Reads the next log entry, joining its details with its command. The details come first in the reply. */
    private WatchedEntry nextEntry() {
        ChangesReply.Entry entry = reply.entry(position);
        byte[] details = null;
        if (entry.term() == ChangesReply.Entry.DETAILS_TERM) {
            details = copy(entry);
            final ChangesReply.Entry next = reply.entry(entry.end());
            entry = next != null && next.index() == entry.index() ? next : entry;
        }
        position = entry.end();
        final byte[] command = entry.term() == ChangesReply.Entry.DETAILS_TERM ? null : copy(entry);
        return new WatchedEntry(entry.index(), entry.term(), entry.timestampMs(), entry.sessionId(), entry.sequenceNumber(), details, command);
    }

    private byte[] copy(final ChangesReply.Entry entry) {
        final byte[] copy = new byte[entry.commandLength()];
        reply.entries().getBytes(entry.commandOffset(), copy);
        return copy;
    }

    /** Offers an entry to each watch that selects it, by the same rules that {@code ChangesWriter} applies on the member. */
    private void deliver(final WatchedEntry entry) {
        if (isAnySelective) {
            select(entry.command() == null ? null : operations.wrap(
                new UnsafeBuffer(entry.command()), 0, entry.command().length), isSelectedByCommand);
            select(entry.details() == null ? null :
                operations.wrap(bytes.clear(), details.wrap(new UnsafeBuffer(entry.details()), 0, entry.details().length)), isSelectedByDetails);
        }
        for (int i = 0; i < feeds.length; i++) {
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
        Arrays.fill(selected, false);
        while (each != null && each.next()) {
            for (int i = 0; i < feeds.length; i++) {
                selected[i] = selected[i] || feeds[i] != null && feeds[i].filter().matches(each);
            }
        }
    }
}
