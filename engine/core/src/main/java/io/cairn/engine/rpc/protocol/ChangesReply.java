package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.ChangesReplyDecoder;
import io.cairn.engine.codec.admin.ChangesReplyEncoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.node.changes.Changes;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * A member's answer to a {@link ChangesRequest}: entries, and where to go on.
 *
 * @param code      of the constants.
 * @param nextIndex to ask for next, of whomever.
 * @param text      a sentence for a person, where it was refused.
 * @param entries   one behind the other, each whole; see {@link Entry}.
 * @param hasDetails whether the entries include details. Members before version 3 of the schema send none.
 */
public record ChangesReply(int code, long nextIndex, String text, DirectBuffer entries, boolean hasDetails) {
    /** There they are, or there is nothing yet. */
    public static final int OK = 0;
    /** The entry wanted is no longer in this member's log. */
    public static final int COMPACTED = 1;
    /** This member cannot say; another one may. */
    public static final int ELSEWHERE = 2;
    /** It cannot be; the text says why. */
    public static final int REFUSED = 3;
    /** This member has not applied what its cluster has committed; the text says why. Older clients get {@link #ELSEWHERE} instead. */
    public static final int LAGGING = 4;

    private static final DirectBuffer NONE = new UnsafeBuffer(new byte[0]);
    private static final int SCRATCH_LENGTH = 256;

    /**
     * One command among the entries of a reply, as it lies there.
     *
     * @param sessionId     of the command, or 0.
     * @param serial        of the command, or 0.
     * @param commandOffset among the bytes of the entries.
     * @param commandLength in bytes.
     */
    public record Entry(long index, long term, long timestampMs, long sessionId, long serial, int commandOffset, int commandLength) {
        /** In place of the term: the bytes are the details of the entry, not its command. */
        public static final long DETAILS_TERM = 0;

        private static final int HEADER_LENGTH = 5 * Long.BYTES + Integer.BYTES;
        private static final int TERM_OFFSET = Long.BYTES;
        private static final int TIMESTAMP_OFFSET = 2 * Long.BYTES;
        private static final int SESSION_OFFSET = 3 * Long.BYTES;
        private static final int SERIAL_OFFSET = 4 * Long.BYTES;
        private static final int LENGTH_OFFSET = 5 * Long.BYTES;

        /** @return where the next one begins. */
        public int end() {
            return commandOffset + BitUtil.align(HEADER_LENGTH + commandLength, Long.BYTES) - HEADER_LENGTH;
        }

        /** Appends a command, which is the one that the changes stand at. @return where the next one begins. */
        static int write(
            final ExpandableArrayBuffer to, final int at, final long index, final long term, final long timestampMs, final Changes changes,
            final DirectBuffer command, final int offset, final int length) {
            final Entry entry = new Entry(index, term, timestampMs, changes.sessionId(), changes.serial(), at + HEADER_LENGTH, length);
            to.checkLimit(entry.end());
            to.putLong(at, index, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + TERM_OFFSET, term, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + TIMESTAMP_OFFSET, timestampMs, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + SESSION_OFFSET, entry.sessionId, ByteOrder.LITTLE_ENDIAN);
            to.putLong(at + SERIAL_OFFSET, entry.serial, ByteOrder.LITTLE_ENDIAN);
            to.putInt(at + LENGTH_OFFSET, length, ByteOrder.LITTLE_ENDIAN);
            to.putBytes(entry.commandOffset, command, offset, length);
            return entry.end();
        }

        /** @return the entry there; null where its bytes are not whole. */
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
                from.getLong(at + SERIAL_OFFSET, ByteOrder.LITTLE_ENDIAN),
                at + HEADER_LENGTH,
                length);
            return entry.end() > from.capacity() ? null : entry;
        }
    }

    /** @param code other than {@link #OK}. */
    public static ChangesReply without(final int code, final long nextIndex, final String text) {
        return new ChangesReply(code, nextIndex, text, NONE, false);
    }

    /** @return this answer to a client that wants details. */
    public ChangesReply withDetails() {
        return new ChangesReply(code, nextIndex, text, entries, true);
    }

    /** @return this as bytes. */
    public byte[] encode() {
        final byte[] said = AdminFrames.text(text);
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + said.length + entries.capacity());
        final ChangesReplyEncoder encoder = new ChangesReplyEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.nextIndex(nextIndex).code((short)code).hasDetails((short)(hasDetails ? 1 : 0));
        encoder.putText(said, 0, said.length).putEntries(entries, 0, entries.capacity());
        return AdminFrames.copy(buffer, encoder.limit());
    }

    /**
     * @param body that a member sent; copied.
     * @return the answer; null where the bytes are none, as of a member that does not know the request.
     */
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
            return isWhole(entries) ?
                new ChangesReply(decoder.code(), decoder.nextIndex(), new String(text, StandardCharsets.UTF_8), entries, hasDetails) : null;
        });
    }

    private static boolean isWhole(final DirectBuffer entries) {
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

    /** @param at where one begins: 0, or the end of another. */
    public Entry entry(final int at) {
        return Entry.read(entries, at);
    }
}
