package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.ChangesReplyDecoder;
import io.cairn.engine.codec.admin.ChangesReplyEncoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.node.changes.Changes;
import io.cairn.engine.node.changes.LogTerms;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * A member's reply to a {@link ChangesRequest}: a batch of entries, and the index at which to continue.
 *
 * @param code {@link #OK}, or the reason why there are no entries.
 * @param nextIndex the index for the next request, which may go to any member.
 * @param text a human-readable explanation, if the request was refused.
 * @param entries complete entries, back to back; see {@link Entry}.
 * @param hasDetails true if the entries include details. Members before version 3 of the schema send none.
 * @param terms the terms from the entry before the request's first on. If known, they follow the message as three i64, which older clients ignore.
 *     Release 0.3.0 sends them only with a custom machine's details, and earlier ones never.
 */
public record ChangesReply(int code, long nextIndex, String text, DirectBuffer entries, boolean hasDetails, LogTerms terms) {
    /** Success. The reply has no entries if there are no new ones yet. */
    public static final int OK = 0;
    /** The requested entry has been compacted out of this member's log. */
    public static final int COMPACTED = 1;
    /** This member cannot serve the request, but another one may. */
    public static final int ELSEWHERE = 2;
    /** The request cannot be served, and the text says why. */
    public static final int REFUSED = 3;
    /** This member has not applied what the cluster has committed, and the text says why. Older clients get {@link #ELSEWHERE} instead. */
    public static final int LAGGING = 4;
    /** The text that refuses a filter on a custom machine's commands. Releases without events refuse a request for events with it too. */
    public static final String NO_KEYS = "the state machine of this cluster has no tables and keys: ask for all changes";

    private static final DirectBuffer NONE = new UnsafeBuffer(new byte[0]);
    private static final int SCRATCH_LENGTH = 256;
    private static final int TERMS_LENGTH = 3 * Long.BYTES;

    public ChangesReply(final int code, final long nextIndex, final String text, final DirectBuffer entries, final boolean hasDetails) {
        this(code, nextIndex, text, entries, hasDetails, LogTerms.UNKNOWN);
    }

    /**
     * One command in a reply's entries.
     *
     * @param sessionId the command's session, or 0 if it has none.
     * @param sequenceNumber the command's sequence number in its session, or 0.
     * @param commandOffset where the command starts in the reply's entries.
     */
    public record Entry(long index, long term, long timestampMs, long sessionId, long sequenceNumber, int commandOffset, int commandLength) {
        /** The term value that marks an entry whose bytes are a log entry's details instead of its command. */
        public static final long DETAILS_TERM = 0;

        private static final int HEADER_LENGTH = 5 * Long.BYTES + Integer.BYTES;
        private static final int TERM_OFFSET = Long.BYTES;
        private static final int TIMESTAMP_OFFSET = 2 * Long.BYTES;
        private static final int SESSION_OFFSET = 3 * Long.BYTES;
        private static final int SEQUENCE_NUMBER_OFFSET = 4 * Long.BYTES;
        private static final int LENGTH_OFFSET = 5 * Long.BYTES;

        /** Returns the offset of the next entry. */
        public int end() {
            return commandOffset + BitUtil.align(HEADER_LENGTH + commandLength, Long.BYTES) - HEADER_LENGTH;
        }

        /** Appends an entry, taking its session and sequence number from the current position of {@code changes}. Returns the next entry's offset. */
        static int write(
            final ExpandableArrayBuffer to, final int at, final long index, final long term, final long timestampMs, final Changes changes,
            final DirectBuffer command, final int offset, final int length) {
            final Entry entry = new Entry(index, term, timestampMs, changes.sessionId(), changes.sequenceNumber(), at + HEADER_LENGTH, length);
            to.checkLimit(entry.end());
            to.putLong(at, index, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + TERM_OFFSET, term, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + TIMESTAMP_OFFSET, timestampMs, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + SESSION_OFFSET, entry.sessionId, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + SEQUENCE_NUMBER_OFFSET, entry.sequenceNumber, ByteOrder.LITTLE_ENDIAN);
            to.putInt(at + LENGTH_OFFSET, length, ByteOrder.LITTLE_ENDIAN);
            to.putBytes(entry.commandOffset, command, offset, length);
            return entry.end();
        }

        /** Reads the entry at the offset. Returns null if it is truncated. */
        static Entry read(final DirectBuffer from, final int at) {
            final int room = from.capacity() - at - HEADER_LENGTH;
            final int length = room < 0 ? -1 : from.getInt(at + LENGTH_OFFSET, ByteOrder.LITTLE_ENDIAN);
            if (length < 0 || length > room) {
                return null;
            }
            final Entry entry = new Entry(
                from.getLong(at, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + TERM_OFFSET, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + TIMESTAMP_OFFSET, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + SESSION_OFFSET, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + SEQUENCE_NUMBER_OFFSET, ByteOrder.LITTLE_ENDIAN),
                at + HEADER_LENGTH,
                length);
            return entry.end() > from.capacity() ? null : entry;
        }
    }

    /** Creates a reply without entries. */
    public static ChangesReply empty(final int code, final long nextIndex, final String text) {
        return new ChangesReply(code, nextIndex, text, NONE, false);
    }

    /** Returns a copy of this reply that is marked as including details. */
    public ChangesReply withDetails() {
        return new ChangesReply(code, nextIndex, text, entries, true, terms);
    }

    public ChangesReply withTerms(final LogTerms known) {
        return new ChangesReply(code, nextIndex, text, entries, hasDetails, known);
    }

    public byte[] encode() {
        final byte[] said = AdminFrames.text(text);
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + said.length + entries.capacity());
        final ChangesReplyEncoder encoder = new ChangesReplyEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.nextIndex(nextIndex).code((short)code).hasDetails((short)(hasDetails ? 1 : 0));
        encoder.putText(said, 0, said.length).putEntries(entries, 0, entries.capacity());
        final int end = encoder.limit();
        buffer.putLong(end, terms.earlierTerm(), ByteOrder.LITTLE_ENDIAN);
        buffer.putLong(end + Long.BYTES, terms.lastIndex(), ByteOrder.LITTLE_ENDIAN);
        buffer.putLong(end + 2 * Long.BYTES, terms.lastTerm(), ByteOrder.LITTLE_ENDIAN);
        return AdminFrames.copy(buffer, terms.lastTerm() == 0 ? end : end + TERMS_LENGTH);
    }

    private static LogTerms decodeTerms(final DirectBuffer bytes, final int at) {
        return bytes.capacity() - at < TERMS_LENGTH ? LogTerms.UNKNOWN : new LogTerms(
            bytes.getLong(at, ByteOrder.LITTLE_ENDIAN),
            bytes.getLong(at + Long.BYTES, ByteOrder.LITTLE_ENDIAN),
            bytes.getLong(at + 2 * Long.BYTES, ByteOrder.LITTLE_ENDIAN));
    }

    /** Decodes a reply from a copy of the body. Returns null if it is not a valid reply, for example from a member too old to know the request. */
    public static ChangesReply decode(final DirectBuffer body) {
        final UnsafeBuffer bytes = new UnsafeBuffer(AdminFrames.copy(body, body.capacity()));
        return AdminFrames.decode(bytes, ChangesReplyDecoder.TEMPLATE_ID, ChangesReplyDecoder.hasDetailsEncodingOffset(), header -> {
            final ChangesReplyDecoder decoder = new ChangesReplyDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final byte[] text = new byte[decoder.textLength()];
            decoder.getText(text, 0, text.length);
            final int length = decoder.entriesLength();
            final int at = decoder.limit() + ChangesReplyDecoder.entriesHeaderLength();
            final DirectBuffer entries = new UnsafeBuffer(bytes, at, length);
            final boolean hasDetails = decoder.hasDetails() == 1;
            final LogTerms terms = decodeTerms(bytes, at + length);
            return isWellFormed(entries) ?
                new ChangesReply(decoder.code(), decoder.nextIndex(), new String(text, StandardCharsets.UTF_8), entries, hasDetails, terms) : null;
        });
    }

    private static boolean isWellFormed(final DirectBuffer entries) {
        int at = 0;
        while (at < entries.capacity()) {
            final Entry entry = Entry.read(entries, at);
            if (entry == null || entry.term == Entry.DETAILS_TERM &&
                !ChangeDetails.isWellFormed(new Bytes().wrap(entries, entry.commandOffset, entry.commandLength))) {
                return false;
            }
            at = entry.end();
        }
        return true;
    }

    /** Returns the entry at the offset, which must be 0 or the {@link Entry#end} of another entry. */
    public Entry entry(final int at) {
        return Entry.read(entries, at);
    }
}
