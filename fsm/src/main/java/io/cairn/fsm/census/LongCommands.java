package io.cairn.fsm.census;

import io.cairn.fsm.Limits;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.GroupSizeEncodingDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.OperationType;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Recognizes the key-value commands that can take long to apply. It reads only the headers of a large batch, and skips over the rows of a small one.
 * Owner: the Applier.
 */
public final class LongCommands {
    /** How long readers would wait for a command. */
    public enum Length {
        SHORT, MEDIUM, LONG
    }

    /** Measures a range in the current state. */
    public interface Ranges {
        /** Returns the number of leaves that a range reaches after its first, or more. */
        int leavesSpanned(int tableId, DirectBuffer bounds, int from, int fromLength, int to, int toLength);
    }

    private static final int MEDIUM_BYTES_MAX = 1 << 20;
    /** A value of this length is copied to its pages in about a millisecond. */
    private static final int SHORT_ROW_BYTES_MAX = 2 << 20;
    private static final int MEDIUM_ROWS_MAX = 4_096;
    private static final int SPANNED_LEAVES_MAX = 8;
    /** A group's real count follows this one. */
    private static final int EXTENDED_COUNT = 0xFFFF;
    private static final int KIND_OFFSET = BatchDecoder.OperationsDecoder.kindEncodingOffset();
    private static final int TABLE_OFFSET = BatchDecoder.OperationsDecoder.tableIdEncodingOffset();
    private static final int DELETE_RANGE = OperationType.DELETE_RANGE.value();
    private static final int DIGEST = ConditionType.DIGEST.value();
    private static final int RANGE = ConditionType.RANGE.value();
    /** From the length of a digest's operand: the i32 length of its value or rows of its range, and the i64 bytes of its range. */
    private static final int DIGESTED_COUNT_OFFSET = Integer.BYTES + Long.BYTES;
    private static final int DIGESTED_BYTES_OFFSET = DIGESTED_COUNT_OFFSET + Integer.BYTES;

    private final Ranges ranges;
    /** Of the current batch: the rows of its larger group, whether it deletes ranges, and the leaves that those span. */
    private long rows;
    private boolean hasRanges;
    private long leaves;
    /** The length of the current batch, and of the rows that it checks by their digests. */
    private long bytes;

    /** Creates an instance for one thread. */
    public LongCommands(final Ranges ranges) {
        this.ranges = ranges;
    }

    /** Judges a command that {@link #mayBeLong}, before it is applied. For a malformed command the result is arbitrary. */
    public Length lengthOf(final DirectBuffer command, final int offset, final int length, final int shortRowsMax) {
        if (length > MEDIUM_BYTES_MAX) {
            return Length.LONG;
        }
        final int end = offset + length;
        final int block = offset + MessageHeaderDecoder.ENCODED_LENGTH;
        final long body = (long)block + unsignedShort(command, offset + MessageHeaderDecoder.blockLengthEncodingOffset());
        if (end - block < DeleteRangeDecoder.BLOCK_LENGTH) {
            return Length.SHORT;
        }
        if (templateId(command, offset) == DeleteRangeDecoder.TEMPLATE_ID) {
            final int tableId = command.getInt(block + DeleteRangeDecoder.tableIdEncodingOffset(), LITTLE_ENDIAN);
            final int keysMax = command.getInt(block + DeleteRangeDecoder.keysMaxEncodingOffset(), LITTLE_ENDIAN);
            final boolean isLimited = keysMax > 0 && keysMax <= shortRowsMax;
            return isLimited || leavesSpanned(tableId, command, body, end) <= SPANNED_LEAVES_MAX ? Length.SHORT : Length.LONG;
        }
        rows = 0;
        hasRanges = false;
        leaves = 0;
        bytes = length;
        readGroup(command, readGroup(command, body, end, false), end, true);
        if (isBatchLong()) {
            return Length.LONG;
        }
        return hasRanges || rows > shortRowsMax ? Length.MEDIUM : Length.SHORT;
    }

    private boolean isBatchLong() {
        return rows > MEDIUM_ROWS_MAX || leaves > SPANNED_LEAVES_MAX || bytes > MEDIUM_BYTES_MAX;
    }

    /** Returns false if no command of this type and length is long. */
    public static boolean mayBeLong(final DirectBuffer command, final int offset, final int length) {
        final int templateId = length < MessageHeaderDecoder.ENCODED_LENGTH ? 0 : templateId(command, offset);
        return templateId == BatchDecoder.TEMPLATE_ID || templateId == DeleteRangeDecoder.TEMPLATE_ID || length > SHORT_ROW_BYTES_MAX;
    }

    /** Returns true if a command reads and changes only one row, and has no long value. */
    public static boolean isOnOneRow(final DirectBuffer command, final int offset, final int length) {
        return length >= MessageHeaderDecoder.ENCODED_LENGTH && length <= SHORT_ROW_BYTES_MAX && switch (templateId(command, offset)) {
            case PutDecoder.TEMPLATE_ID, DeleteDecoder.TEMPLATE_ID, IncrementDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID,
                PutIfAbsentDecoder.TEMPLATE_ID -> true;
            default -> false;
        };
    }

    /** Returns the bytes that a command checks by digests, counted as for {@link Limits#BATCH_DIGESTED_BYTES_MAX}, and at most that many. */
    public static long checkedBytes(final DirectBuffer command, final int offset, final int length) {
        if (length < MessageHeaderDecoder.ENCODED_LENGTH || templateId(command, offset) != BatchDecoder.TEMPLATE_ID) {
            return 0;
        }
        final int end = offset + length;
        final long header =
            (long)offset + MessageHeaderDecoder.ENCODED_LENGTH + unsignedShort(command, offset + MessageHeaderDecoder.blockLengthEncodingOffset());
        long row = header + GroupSizeEncodingDecoder.ENCODED_LENGTH;
        if (row + Integer.BYTES > end) {
            return 0;
        }
        final int blockLength = unsignedShort(command, (int)header + GroupSizeEncodingDecoder.blockLengthEncodingOffset());
        int count = unsignedShort(command, (int)header + GroupSizeEncodingDecoder.numInGroupEncodingOffset());
        if (count == EXTENDED_COUNT) {
            count = command.getInt((int)row, LITTLE_ENDIAN);
            row += Integer.BYTES;
        }
        long total = 0;
        for (int i = 0; i < count && row + KIND_OFFSET < end; i++) {
            final int kind = command.getByte((int)row + KIND_OFFSET);
            final long operand = skipBytes(command, row + blockLength, end);
            if (kind >= DIGEST) {
                total += digestedBytes(command, operand, end, kind >= RANGE) +
                    digestedRows(command, operand, end, kind >= RANGE) * Limits.DIGESTED_ROW_OVERHEAD_BYTES;
            }
            row = skipBytes(command, operand, end);
        }
        return Math.min(total, Limits.BATCH_DIGESTED_BYTES_MAX);
    }

    /** Returns the offset after a group, unless the batch turns out to be long. */
    private long readGroup(final DirectBuffer command, final long header, final int end, final boolean hasOperations) {
        long row = header + GroupSizeEncodingDecoder.ENCODED_LENGTH;
        if (row > end) {
            return row;
        }
        final int count = unsignedShort(command, (int)header + GroupSizeEncodingDecoder.numInGroupEncodingOffset());
        final int blockLength = unsignedShort(command, (int)header + GroupSizeEncodingDecoder.blockLengthEncodingOffset());
        rows = Math.max(rows, count);
        for (int i = 0; i < count && row + KIND_OFFSET < end && !isBatchLong(); i++) {
            final int kind = command.getByte((int)row + KIND_OFFSET);
            if (hasOperations && kind == DELETE_RANGE) {
                hasRanges = true;
                leaves += leavesSpanned(command.getInt((int)row + TABLE_OFFSET, LITTLE_ENDIAN), command, row + blockLength, end);
            }
            final long value = skipBytes(command, row + blockLength, end);
            if (!hasOperations && kind >= DIGEST) {
                // Rows that a condition checks by their digest count as if the batch contained them.
                rows += digestedRows(command, value, end, kind >= RANGE);
                bytes += digestedBytes(command, value, end, kind >= RANGE);
            }
            row = skipBytes(command, value, end);
        }
        return row;
    }

    private static long digestedRows(final DirectBuffer command, final long operand, final int end, final boolean isRange) {
        final boolean hasRows = isRange && operand + DIGESTED_BYTES_OFFSET <= end;
        return hasRows ? Math.max(0, command.getInt((int)operand + DIGESTED_COUNT_OFFSET, LITTLE_ENDIAN)) : 0;
    }

    private static long digestedBytes(final DirectBuffer command, final long operand, final int end, final boolean isRange) {
        if (operand + DIGESTED_BYTES_OFFSET + (isRange ? Long.BYTES : 0) > end) {
            return 0;
        }
        final long declared = isRange ? command.getLong((int)operand + DIGESTED_BYTES_OFFSET, LITTLE_ENDIAN) :
            command.getInt((int)operand + DIGESTED_COUNT_OFFSET, LITTLE_ENDIAN);
        return Math.max(0, Math.min(declared, Integer.MAX_VALUE));
    }

    private int leavesSpanned(final int tableId, final DirectBuffer command, final long fromField, final int end) {
        final long toField = skipBytes(command, fromField, end);
        final long toEnd = skipBytes(command, toField, end);
        if (toEnd > end) {
            return 0;
        }
        final int from = (int)fromField + Integer.BYTES;
        final int to = (int)toField + Integer.BYTES;
        return ranges.leavesSpanned(tableId, command, from, (int)toField - from, to, (int)toEnd - to);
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
