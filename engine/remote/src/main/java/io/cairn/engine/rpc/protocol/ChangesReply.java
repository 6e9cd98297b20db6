package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.ChangesReplyDecoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.node.changes.ChangeCursor;
import io.cairn.engine.node.changes.LogTerms;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;

/**
 * A member's reply to a {@link ChangesRequest}: a batch of entries, and the index at which to continue.
 *
 * @param code {@link #OK}, {@link #PUSHED}, or the reason why there are no entries.
 * @param nextIndex the index for the next request, which may go to any member.
 * @param text a human-readable explanation, if the request was refused.
 * @param entries complete entries, back to back; see {@link Entry}.
 * @param hasDetails true if the entries include details.
 * @param terms the terms from the entry before the request's first on. If known, they follow the message as three i64.
 * @param fromIndex the next index of the previous reply to the same request, or 0 if there was none. It follows the terms as an i64, and shows the
 *     client that it has lost no pushed reply.
 */
public record ChangesReply(int code, long nextIndex, String text, DirectBuffer entries, boolean hasDetails, LogTerms terms, long fromIndex) {
    /** Success. The reply has no entries if there are no new ones yet. */
    public static final int OK = 0;
    /** The requested entry has been compacted out of this member's log. */
    public static final int COMPACTED = 1;
    /** This member cannot serve the request, but another one may. */
    public static final int ELSEWHERE = 2;
    /** The request cannot be served, and the text says why. */
    public static final int REFUSED = 3;
    /** This member has not applied what the cluster has committed, and the text says why. */
    public static final int LAGGING = 4;
    /** Like {@link #OK}, but a {@link ChangesRequest#STANDING} request goes on: its next reply starts at this one's next index. */
    public static final int PUSHED = 5;

    private static final DirectBuffer NONE = new UnsafeBuffer(new byte[0]);
    private static final int BLOCK_OFFSET = MessageHeaderDecoder.ENCODED_LENGTH;

    public ChangesReply(final int code, final long nextIndex, final String text, final DirectBuffer entries, final boolean hasDetails) {
        this(code, nextIndex, text, entries, hasDetails, LogTerms.UNKNOWN, 0);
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
            return endOf(commandOffset - HEADER_LENGTH, commandLength);
        }

        private static int endOf(final int at, final int commandLength) {
            return at + BitUtil.align(HEADER_LENGTH + commandLength, Long.BYTES);
        }

        /** Appends an entry, taking its session and sequence number from the current position of {@code changes}. Returns the next entry's offset. */
        static int write(
            final ExpandableArrayBuffer to, final int at, final long index, final long term, final long timestampMs, final ChangeCursor changes,
            final DirectBuffer command, final int offset, final int length) {
            final int end = endOf(at, length);
            to.checkLimit(end);
            to.putLong(at, index, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + TERM_OFFSET, term, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + TIMESTAMP_OFFSET, timestampMs, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + SESSION_OFFSET, changes.sessionId(), ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + SEQUENCE_NUMBER_OFFSET, changes.sequenceNumber(), ByteOrder.LITTLE_ENDIAN);
            to.putInt(at + LENGTH_OFFSET, length, ByteOrder.LITTLE_ENDIAN);
            to.putBytes(at + HEADER_LENGTH, command, offset, length);
            return end;
        }

        /** Reads the entry at the offset. Returns null if it is truncated. */
        static Entry read(final DirectBuffer from, final int at) {
            final int length = lengthAt(from, at);
            return length < 0 ? null : new Entry(
                from.getLong(at, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + TERM_OFFSET, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + TIMESTAMP_OFFSET, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + SESSION_OFFSET, ByteOrder.LITTLE_ENDIAN),
                from.getLong(at + SEQUENCE_NUMBER_OFFSET, ByteOrder.LITTLE_ENDIAN),
                at + HEADER_LENGTH,
                length);
        }

        /** Returns the length of the command of the entry at the offset, or -1 if the entry is truncated. */
        private static int lengthAt(final DirectBuffer from, final int at) {
            final int room = from.capacity() - at - HEADER_LENGTH;
            final int length = room < 0 ? -1 : from.getInt(at + LENGTH_OFFSET, ByteOrder.LITTLE_ENDIAN);
            return length < 0 || length > room || endOf(at, length) > from.capacity() ? -1 : length;
        }
    }

    /** Creates a reply without entries. */
    public static ChangesReply empty(final int code, final long nextIndex, final String text) {
        return new ChangesReply(code, nextIndex, text, NONE, false);
    }

    /** Returns a copy of this reply that is marked as including details. */
    public ChangesReply withDetails() {
        return new ChangesReply(code, nextIndex, text, entries, true, terms, fromIndex);
    }

    public ChangesReply withTerms(final LogTerms known) {
        return new ChangesReply(code, nextIndex, text, entries, hasDetails, known, fromIndex);
    }

    /** Returns a copy of this reply that continues a pushed one, unless the index is 0. */
    public ChangesReply from(final long index) {
        return new ChangesReply(code, nextIndex, text, entries, hasDetails, terms, index);
    }

    public byte[] encode() {
        final byte[] said = AdminFrames.text(text);
        final ChangesFrame frame = new ChangesFrame(said.length + entries.capacity());
        frame.begin(code, nextIndex, hasDetails);
        frame.body(said, entries, entries.capacity());
        frame.terms(terms.earlierTerm(), terms.lastIndex(), terms.lastTerm());
        frame.start(terms.lastTerm() == 0 ? 0 : fromIndex);
        return frame.toArray();
    }

    private static LogTerms decodeTerms(final DirectBuffer bytes, final int at) {
        return bytes.capacity() - at < ChangesFrame.TERMS_LENGTH ? LogTerms.UNKNOWN : new LogTerms(
            bytes.getLong(at, ByteOrder.LITTLE_ENDIAN),
            bytes.getLong(at + Long.BYTES, ByteOrder.LITTLE_ENDIAN),
            bytes.getLong(at + 2 * Long.BYTES, ByteOrder.LITTLE_ENDIAN));
    }

    /** Returns true if the bytes are a reply after which the same request gets another. */
    public static boolean isPushed(final DirectBuffer body) {
        return blockLength(body) > 0 && body.getByte(BLOCK_OFFSET + ChangesReplyDecoder.codeEncodingOffset()) == PUSHED;
    }

    /** Returns the length of the fixed fields, or 0 if the bytes are not a reply that has them. */
    private static int blockLength(final DirectBuffer body) {
        if (AdminFrames.templateId(body, 0, body.capacity()) != ChangesReplyDecoder.TEMPLATE_ID) {
            return 0;
        }
        final int length = Short.toUnsignedInt(body.getShort(MessageHeaderDecoder.blockLengthEncodingOffset(), ByteOrder.LITTLE_ENDIAN));
        return length < ChangesReplyDecoder.BLOCK_LENGTH || BLOCK_OFFSET + length > body.capacity() ? 0 : length;
    }

    /** Decodes a reply, whose entries stay in the body. Returns null if it is not a valid reply. */
    public static ChangesReply decode(final DirectBuffer body) {
        final int blockLength = blockLength(body);
        final int textAt = BLOCK_OFFSET + blockLength + ChangesReplyDecoder.textHeaderLength();
        if (blockLength == 0 || textAt > body.capacity()) {
            return null;
        }
        final int textLength = Short.toUnsignedInt(body.getShort(textAt - Short.BYTES, ByteOrder.LITTLE_ENDIAN));
        final int at = textAt + textLength + ChangesReplyDecoder.entriesHeaderLength();
        final int length = at > body.capacity() ? -1 : body.getInt(at - Integer.BYTES, ByteOrder.LITTLE_ENDIAN);
        if (length < 0 || length > body.capacity() - at) {
            return null;
        }
        final DirectBuffer entries = new UnsafeBuffer(body, at, length);
        final int startAt = at + length + ChangesFrame.TERMS_LENGTH;
        return !isWellFormed(entries) ? null : new ChangesReply(
            Byte.toUnsignedInt(body.getByte(BLOCK_OFFSET + ChangesReplyDecoder.codeEncodingOffset())),
            body.getLong(BLOCK_OFFSET + ChangesReplyDecoder.nextIndexEncodingOffset(), ByteOrder.LITTLE_ENDIAN),
            textLength == 0 ? "" : body.getStringWithoutLengthUtf8(textAt, textLength),
            entries,
            body.getByte(BLOCK_OFFSET + ChangesReplyDecoder.hasDetailsEncodingOffset()) == 1,
            decodeTerms(body, at + length),
            body.capacity() - startAt < Long.BYTES ? 0 : body.getLong(startAt, ByteOrder.LITTLE_ENDIAN));
    }

    private static boolean isWellFormed(final DirectBuffer entries) {
        int at = 0;
        while (at < entries.capacity()) {
            final int length = Entry.lengthAt(entries, at);
            if (length < 0) {
                return false;
            }
            final boolean isDetails = entries.getLong(at + Entry.TERM_OFFSET, ByteOrder.LITTLE_ENDIAN) == Entry.DETAILS_TERM;
            if (isDetails && !ChangeDetails.isWellFormed(new Bytes().wrap(entries, at + Entry.HEADER_LENGTH, length))) {
                return false;
            }
            at = Entry.endOf(at, length);
        }
        return true;
    }

    /** Returns the entry at the offset, which must be 0 or the {@link Entry#end} of another entry. */
    public Entry entry(final int at) {
        return Entry.read(entries, at);
    }
}
