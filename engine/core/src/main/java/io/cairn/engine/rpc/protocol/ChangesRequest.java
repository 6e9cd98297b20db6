package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.ChangesRequestDecoder;
import io.cairn.engine.codec.admin.ChangesRequestEncoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.fsm.CommandChanges;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * What a client asks a member of: the committed commands from an index on. It stands alone, so the next one may go to another member.
 *
 * @param waitMs    how long the answer may take where there is nothing yet.
 * @param tableId   whose commands are wanted; {@link CommandChanges#NO_TABLE} for all commands, of any machine.
 * @param prefix    with which their keys begin; empty for all.
 * @param flags     {@link #EXTENDED_BATCHES} and {@link #DETAILS}; 0 from clients before version 3 of the schema.
 */
public record ChangesRequest(long fromIndex, int waitMs, int tableId, byte[] prefix, int flags) {
    /** The client decodes batches of feature level 1. */
    public static final int EXTENDED_BATCHES = 1;
    /** The client wants the details of entries. */
    public static final int DETAILS = 2;

    private static final int SCRATCH_LENGTH = 256;

    /** @return whether some commands are left out. */
    public boolean isSelective() {
        return tableId != CommandChanges.NO_TABLE || prefix.length > 0;
    }

    public boolean has(final int flag) {
        return (flags & flag) != 0;
    }

    /** @return this as bytes. */
    public byte[] encode() {
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + prefix.length);
        final ChangesRequestEncoder encoder = new ChangesRequestEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.fromIndex(fromIndex).waitMs(waitMs).tableId(tableId).flags((short)flags).putPrefix(prefix, 0, prefix.length);
        return AdminFrames.copy(buffer, encoder.limit());
    }

    /**
     * @param length in bytes.
     * @return the request; null where the bytes are none.
     */
    public static ChangesRequest decode(final DirectBuffer buffer, final int offset, final int length) {
        final UnsafeBuffer bytes = new UnsafeBuffer(buffer, offset, length);
        final int flagsOffset = ChangesRequestDecoder.flagsEncodingOffset();
        return AdminFrames.decode(bytes, ChangesRequestDecoder.TEMPLATE_ID, flagsOffset, header -> {
            final ChangesRequestDecoder decoder = new ChangesRequestDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final int prefixAt = decoder.limit() + ChangesRequestDecoder.prefixHeaderLength();
            if (prefixAt > length || decoder.prefixLength() > length - prefixAt || decoder.fromIndex() < 1 || decoder.waitMs() < 0) {
                return null;
            }
            final byte[] prefix = new byte[decoder.prefixLength()];
            decoder.getPrefix(prefix, 0, prefix.length);
            final int flags = header.blockLength() > flagsOffset ? decoder.flags() : 0;
            return new ChangesRequest(decoder.fromIndex(), decoder.waitMs(), decoder.tableId(), prefix, flags);
        });
    }
}
