package io.cairn.engine.rpc.protocol;

import io.cairn.engine.node.changes.ChangeCursor;
import io.cairn.engine.node.changes.Changes;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.CommandChanges;
import io.cairn.fsm.lease.LeaseCommands;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.List;

/** Collects the entries for one {@link ChangesReply}: those that the request selects. Not thread-safe. */
public final class ChangesWriter implements Changes.Handler {
    private static final int REPLY_BYTES = 256 << 10;
    /** Bytes reserved for the headers of the reply and of the message that carries it. */
    private static final int FRAME_BYTES = 256;
    private static final byte[] NO_TEXT = new byte[0];

    private final boolean hasKeys;
    private final int entriesBytesMax;
    private final CommandChanges operations = new CommandChanges();
    private final Bytes command = new Bytes();
    private final Bytes details = new Bytes();
    private ExpandableArrayBuffer entries;
    private ChangesRequest request;
    private List<KeyFilter> filters;
    private ChangeCursor changes;
    private int length;
    /** The index of the entry whose details are held back, to be written only if its command is selected. */
    private long deferredDetailsIndex;
    private long lastIndex;
    private int lastOffset;

    public ChangesWriter(final boolean hasKeys, final int messageBytesMax) {
        this.hasKeys = hasKeys;
        entriesBytesMax = messageBytesMax - FRAME_BYTES;
    }

    /** @param selection the request's {@link ChangesRequest#selection}. */
    public void begin(final ChangesRequest of, final List<KeyFilter> selection, final ChangeCursor from) {
        // Replace a buffer that grew unusually large.
        final int capacityMax = 2 * Math.max(REPLY_BYTES, of.replyBytes());
        entries = entries == null || entries.capacity() > capacityMax ? new ExpandableArrayBuffer(REPLY_BYTES / 4) : entries;
        request = of;
        changes = from;
        length = 0;
        deferredDetailsIndex = 0;
        lastIndex = 0;
        filters = selection;
    }

    /** Returns the length of the collected entries. */
    public int length() {
        return length;
    }

    public boolean isComplete() {
        return length >= Math.min(request.replyBytes(), Math.max(entriesBytesMax / 2, entriesBytesMax - REPLY_BYTES));
    }

    /** Returns a reply with the collected entries, or null if there is nothing to send. */
    public ChangesReply reply() {
        if (length > entriesBytesMax && lastOffset > 0) {
            // The last entry does not fit, so leave it for the next reply.
            return new ChangesReply(ChangesReply.OK, lastIndex, "", new UnsafeBuffer(entries, 0, lastOffset), false);
        }
        return length == 0 ? null : new ChangesReply(ChangesReply.OK, changes.nextIndex(), "", new UnsafeBuffer(entries, 0, length), false);
    }

    /**
     * Encodes a reply with the collected entries, if any, without allocating. The writer must not be {@linkplain #isComplete complete}.
     *
     * @param term the term of all entries that were read, and of the one before them.
     * @param fromIndex see {@link ChangesReply#fromIndex}.
     */
    public void encode(final int code, final long term, final long fromIndex, final ChangesFrame to) {
        to.begin(code, changes.nextIndex(), wantsDetails());
        to.body(NO_TEXT, entries, length);
        to.terms(term, changes.nextIndex() - 1, term);
        to.start(fromIndex);
    }

    @Override
    public boolean wantsDetails() {
        return request.has(ChangesRequest.DETAILS);
    }

    @Override
    public void onDetails(final long index, final long timestampMs, final DirectBuffer buffer, final int offset, final int detailsLength) {
        details.wrap(buffer, offset, detailsLength);
        if (!request.isSelective() || hasSelectedEvents() || isSelected(operations.wrap(command.clear(), details))) {
            write(index, ChangesReply.Entry.DETAILS_TERM, timestampMs, details);
        } else {
            deferredDetailsIndex = index;
        }
    }

    @Override
    public void onCommand(final long index, final long term, final long timestampMs, final DirectBuffer buffer, final int offset, final int bytes) {
        if (hasKeys && LeaseCommands.isCommand(buffer, offset, bytes)) {
            // It is no event. The keys of a revoked lease are in the entry's details.
            return;
        }
        if (request.isSelective() && !isSelected(operations.wrap(buffer, offset, bytes))) {
            return;
        }
        command.wrap(buffer, offset, bytes);
        if (deferredDetailsIndex == index) {
            write(index, ChangesReply.Entry.DETAILS_TERM, timestampMs, details);
        }
        write(index, term, timestampMs, command);
    }

    private void write(final long index, final long term, final long timestampMs, final Bytes bytes) {
        if (index != lastIndex) {
            lastIndex = index;
            lastOffset = length;
        }
        length = ChangesReply.Entry.write(entries, length, index, term, timestampMs, changes, bytes.buffer(), bytes.offset(), bytes.length());
    }

    private boolean hasSelectedEvents() {
        for (int i = 0; i < filters.size(); i++) {
            if (filters.get(i).matchesEvents(details)) {
                return true;
            }
        }
        return false;
    }

    private boolean isSelected(final CommandChanges each) {
        while (each.next()) {
            for (int i = 0; i < filters.size(); i++) {
                if (filters.get(i).matches(each)) {
                    return true;
                }
            }
        }
        return false;
    }
}
