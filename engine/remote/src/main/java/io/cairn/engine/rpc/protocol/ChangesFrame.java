package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.ChangesReplyEncoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Encodes a {@link ChangesReply} into a buffer that it reuses. Call its methods in the order in which they stand. Not thread-safe. */
public final class ChangesFrame {
    static final int TERMS_LENGTH = 3 * Long.BYTES;

    private static final int FIELDS_LENGTH = 256;

    private final MessageHeaderEncoder header = new MessageHeaderEncoder();
    private final ChangesReplyEncoder encoder = new ChangesReplyEncoder();
    private final ExpandableArrayBuffer buffer;
    private int length;

    /** @param bodyBytes the expected length of the text and the entries. */
    public ChangesFrame(final int bodyBytes) {
        buffer = new ExpandableArrayBuffer(FIELDS_LENGTH + bodyBytes);
    }

    void begin(final int code, final long nextIndex, final boolean hasDetails) {
        encoder.wrapAndApplyHeader(buffer, 0, header).nextIndex(nextIndex).code((short)code).hasDetails((short)(hasDetails ? 1 : 0));
    }

    void body(final byte[] text, final DirectBuffer entries, final int entriesLength) {
        encoder.putText(text, 0, text.length).putEntries(entries, 0, entriesLength);
        length = encoder.limit();
    }

    /** Appends the terms, unless they are unknown. */
    void terms(final long earlierTerm, final long lastIndex, final long lastTerm) {
        if (lastTerm != 0) {
            buffer.putLong(length, earlierTerm, LITTLE_ENDIAN);
            buffer.putLong(length + Long.BYTES, lastIndex, LITTLE_ENDIAN);
            buffer.putLong(length + 2 * Long.BYTES, lastTerm, LITTLE_ENDIAN);
            length += TERMS_LENGTH;
        }
    }

    /** Appends where the reply starts, unless that is 0. The terms must be known. */
    void start(final long fromIndex) {
        if (fromIndex != 0) {
            buffer.putLong(length, fromIndex, LITTLE_ENDIAN);
            length += Long.BYTES;
        }
    }

    /** Returns the buffer that holds the reply from offset 0, until the next is encoded. */
    public DirectBuffer buffer() {
        return buffer;
    }

    public int length() {
        return length;
    }

    public byte[] toArray() {
        return AdminFrames.copy(buffer, length);
    }
}
