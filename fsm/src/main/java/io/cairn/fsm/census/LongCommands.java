package io.cairn.fsm.census;

import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.GroupSizeEncodingDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.OperationType;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Recognizes the key-value commands that can take long to apply. It reads only the headers of a large batch, and skips over the rows of a small one.
 */
public final class LongCommands {
    private static final int SHORT_BYTES_MAX = 1 << 20;
    private static final int KIND_OFFSET = BatchDecoder.OperationsDecoder.kindEncodingOffset();
    private static final int DELETE_RANGE = OperationType.DELETE_RANGE.value();
    private static final long LONG_GROUP = -1;

    private LongCommands() {
    }

    /**
     * Returns true for a range delete, and for a batch that has one, many bytes, or more than {@code shortRowsMax} conditions or operations. For a
     * malformed command the result is arbitrary.
     */
    public static boolean isLong(final DirectBuffer command, final int offset, final int length, final int shortRowsMax) {
        if (!mayBeLong(command, offset, length)) {
            return false;
        }
        if (length > SHORT_BYTES_MAX || templateId(command, offset) == DeleteRangeDecoder.TEMPLATE_ID) {
            return true;
        }
        final int blockLength = unsignedShort(command, offset + MessageHeaderDecoder.blockLengthEncodingOffset());
        final long conditions = (long)offset + MessageHeaderDecoder.ENCODED_LENGTH + blockLength;
        final long operations = skipGroup(command, conditions, offset + length, shortRowsMax, false);
        return operations == LONG_GROUP || skipGroup(command, operations, offset + length, shortRowsMax, true) == LONG_GROUP;
    }

    /** Returns false if no command of this type is long. */
    public static boolean mayBeLong(final DirectBuffer command, final int offset, final int length) {
        final int templateId = length < MessageHeaderDecoder.ENCODED_LENGTH ? 0 : templateId(command, offset);
        return templateId == BatchDecoder.TEMPLATE_ID || templateId == DeleteRangeDecoder.TEMPLATE_ID;
    }

    /** Returns the offset after a group, or {@link #LONG_GROUP}. */
    private static long skipGroup(final DirectBuffer command, final long header, final int end, final int shortRowsMax, final boolean hasOperations) {
        long row = header + GroupSizeEncodingDecoder.ENCODED_LENGTH;
        if (row > end) {
            return row;
        }
        final int rows = unsignedShort(command, (int)header + GroupSizeEncodingDecoder.numInGroupEncodingOffset());
        if (rows > shortRowsMax) {
            return LONG_GROUP;
        }
        final int blockLength = unsignedShort(command, (int)header + GroupSizeEncodingDecoder.blockLengthEncodingOffset());
        for (int i = 0; i < rows && row + KIND_OFFSET < end; i++) {
            if (hasOperations && command.getByte((int)row + KIND_OFFSET) == DELETE_RANGE) {
                return LONG_GROUP;
            }
            final long value = skipBytes(command, row + blockLength, end);
            row = skipBytes(command, value, end);
        }
        return row;
    }

    private static long skipBytes(final DirectBuffer command, final long field, final int end) {
        final long data = field + Integer.BYTES;
        return data > end ? data : data + Integer.toUnsignedLong(command.getInt((int)field, LITTLE_ENDIAN));
    }

    private static int templateId(final DirectBuffer command, final int offset) {
        return unsignedShort(command, offset + MessageHeaderDecoder.templateIdEncodingOffset());
    }

    private static int unsignedShort(final DirectBuffer buffer, final int offset) {
        return buffer.getShort(offset, LITTLE_ENDIAN) & 0xFFFF;
    }
}
