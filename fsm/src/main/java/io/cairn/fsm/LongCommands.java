package io.cairn.fsm;

import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.GroupSizeEncodingDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Recognizes the key-value commands that can take long to apply. It reads only the headers of a large batch, and skips over the rows of a small one.
 * Not thread-safe.
 *
 * @hidden
 */
public final class LongCommands {
    private static final int SHORT_BYTES_MAX = 1 << 20;
    private static final int KIND_OFFSET = BatchDecoder.OperationsDecoder.kindEncodingOffset();

    private final VarDataReader reader = new VarDataReader();
    private final Bytes skipped = new Bytes();

    /** Creates an instance for one thread. */
    public LongCommands() {
    }

    /**
     * Returns true for a range delete, and for a batch that has one, many bytes, or more than {@code shortRowsMax} conditions or operations. For a
     * malformed command the result is arbitrary.
     */
    public boolean isLong(final DirectBuffer command, final int offset, final int length, final int shortRowsMax) {
        if (!mayBeLong(command, offset, length)) {
            return false;
        }
        if (length > SHORT_BYTES_MAX || templateId(command, offset) == DeleteRangeDecoder.TEMPLATE_ID) {
            return true;
        }
        reader.wrap(command, offset + MessageHeaderDecoder.ENCODED_LENGTH, offset + length);
        reader.block(unsignedShort(command, offset + MessageHeaderDecoder.blockLengthEncodingOffset()));
        return isGroupLong(command, shortRowsMax, false) || isGroupLong(command, shortRowsMax, true);
    }

    /** Returns false if no command of this type is long. */
    public static boolean mayBeLong(final DirectBuffer command, final int offset, final int length) {
        final int templateId = length < MessageHeaderDecoder.ENCODED_LENGTH ? 0 : templateId(command, offset);
        return templateId == BatchDecoder.TEMPLATE_ID || templateId == DeleteRangeDecoder.TEMPLATE_ID;
    }

    private boolean isGroupLong(final DirectBuffer command, final int shortRowsMax, final boolean hasOperations) {
        final int header = reader.block(GroupSizeEncodingDecoder.ENCODED_LENGTH);
        if (header < 0) {
            return false;
        }
        final int rows = unsignedShort(command, header + GroupSizeEncodingDecoder.numInGroupEncodingOffset());
        if (rows > shortRowsMax) {
            return true;
        }
        final int blockLength = unsignedShort(command, header + GroupSizeEncodingDecoder.blockLengthEncodingOffset());
        for (int i = 0; i < rows; i++) {
            final int block = reader.block(blockLength);
            if (block < 0 || !reader.next(skipped) || !reader.next(skipped)) {
                return false;
            }
            if (hasOperations && blockLength > KIND_OFFSET && command.getByte(block + KIND_OFFSET) == BatchReader.DELETE_RANGE) {
                return true;
            }
        }
        return false;
    }

    private static int templateId(final DirectBuffer command, final int offset) {
        return unsignedShort(command, offset + MessageHeaderDecoder.templateIdEncodingOffset());
    }

    private static int unsignedShort(final DirectBuffer buffer, final int offset) {
        return buffer.getShort(offset, LITTLE_ENDIAN) & 0xFFFF;
    }
}
