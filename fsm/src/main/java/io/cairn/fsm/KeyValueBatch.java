package io.cairn.fsm;

import io.cairn.fsm.codec.BatchEncoder;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.codec.GroupSizeEncodingEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.codec.OperationType;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.DigestOperand;
import io.cairn.fsm.command.RowDigest;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes an atomic batch into the caller's buffer. Call {@link #begin}, add the conditions, add the operations, and finish with {@link #length()}.
 * If all conditions hold in the state before the batch, all operations take effect in order; otherwise none does. Table id 0 is the default table.
 * Does not allocate, and is not thread-safe.
 */
public final class KeyValueBatch {
    private static final int COUNT_OFFSET = GroupSizeEncodingEncoder.numInGroupEncodingOffset();
    private static final int LEASE_CONDITION_LENGTH = BatchEncoder.ConditionsEncoder.sbeBlockLength() + 2 * Integer.BYTES + Long.BYTES;

    private final MessageHeaderEncoder header = new MessageHeaderEncoder();
    private final BatchEncoder batch = new BatchEncoder();
    private final DigestOperand digestOperand = new DigestOperand();
    private MutableDirectBuffer target;
    private int start;
    private int conditionsOffset;
    private int operationsOffset;
    private int limit;
    private int conditions;
    private int operations;

    /**
     * Starts a new batch at {@code offset}.
     *
     * @param target must have room for all conditions and operations; see {@link #entryBound}.
     */
    public KeyValueBatch begin(final MutableDirectBuffer target, final int offset) {
        this.target = target;
        start = offset;
        batch.wrapAndApplyHeader(target, offset, header);
        conditionsOffset = offset + MessageHeaderEncoder.ENCODED_LENGTH + BatchEncoder.BLOCK_LENGTH;
        conditions = 0;
        operations = 0;
        digestOperand.reset();
        limit = beginGroup(conditionsOffset, BatchEncoder.ConditionsEncoder.sbeBlockLength());
        operationsOffset = 0;
        return this;
    }

    /** Returns an upper bound on the encoded length of one condition or operation, given the combined length of its key and value. */
    public static int entryBound(final int keyAndValueBytes) {
        return 24 + keyAndValueBytes;
    }

    /** Adds the condition that a key does not exist. */
    public KeyValueBatch ifAbsent(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        return condition(ConditionType.ABSENT, tableId, key, keyOffset, keyLength, key, 0, 0);
    }

    /** Adds the condition that a key exists. */
    public KeyValueBatch ifPresent(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        return condition(ConditionType.PRESENT, tableId, key, keyOffset, keyLength, key, 0, 0);
    }

    /** Adds the condition that a key exists and has the expected value. */
    public KeyValueBatch ifEqual(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer expected, final int expectedOffset, final int expectedLength) {
        return condition(ConditionType.EQUAL, tableId, key, keyOffset, keyLength, expected, expectedOffset, expectedLength);
    }

    /** Adds the condition that a key is absent or has a value other than {@code expected}. */
    public KeyValueBatch ifNotEqual(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer expected, final int expectedOffset, final int expectedLength) {
        return condition(ConditionType.NOT_EQUAL, tableId, key, keyOffset, keyLength, expected, expectedOffset, expectedLength);
    }

    /**
     * Adds the condition that the range from {@code from} (inclusive) to {@code to} (exclusive) contains exactly {@code count} unexpired keys. A
     * bound of length 0 leaves that end of the range open.
     */
    public KeyValueBatch ifCount(
        final int tableId, final DirectBuffer from, final int fromOffset, final int fromLength,
        final DirectBuffer to, final int toOffset, final int toLength, final long count) {
        condition(ConditionType.COUNT, tableId, from, fromOffset, fromLength, to, 0, 0);
        return fillExpected(count, to, toOffset, toLength);
    }

    /**
     * Adds the condition that a key has both the expected value and the expected expiry time.
     *
     * @param expiryMs the expected expiry in log time, or {@link Long#MAX_VALUE} for a key that never expires.
     */
    public KeyValueBatch ifEqual(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer expected, final int expectedOffset, final int expectedLength, final long expiryMs) {
        condition(ConditionType.EQUAL_WITH_EXPIRY, tableId, key, keyOffset, keyLength, expected, 0, 0);
        return fillExpected(expiryMs, expected, expectedOffset, expectedLength);
    }

    /**
     * Adds the condition that a key has a value of this digest and length. It takes the key and 25 bytes, 8 more with an expiry, and 8 more if the
     * seed is not that of the digest before it.
     *
     * @param digests has the seeds under which the digest was computed.
     * @param expiryMs the expected expiry, {@link Long#MAX_VALUE} for none, or {@link RowDigest#ANY_EXPIRY}.
     * @hidden
     */
    public KeyValueBatch ifDigest(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final RowDigest digests, final long valueDigest, final int valueLength, final long expiryMs) {
        final ConditionType type = expiryMs == RowDigest.ANY_EXPIRY ? ConditionType.DIGEST : ConditionType.DIGEST_WITH_EXPIRY;
        condition(type, tableId, key, keyOffset, keyLength, key, 0, 0);
        return endExpected(digestOperand.putValue(target, limit, digests, valueDigest, valueLength, expiryMs));
    }

    /**
     * Adds the condition that the unexpired rows from {@code from} (inclusive) to {@code to} (exclusive) are exactly those of {@code rows}. A bound
     * of length 0 leaves that end of the range open. It takes the bounds and 49 bytes.
     *
     * @param digests has the seeds under which the rows were added.
     * @hidden
     */
    public KeyValueBatch ifRange(
        final int tableId, final DirectBuffer from, final int fromOffset, final int fromLength,
        final DirectBuffer to, final int toOffset, final int toLength, final RowDigest digests, final RowDigest.Range rows) {
        condition(rows.coversExpiries() ? ConditionType.RANGE_WITH_EXPIRIES : ConditionType.RANGE, tableId, from, fromOffset, fromLength, to, 0, 0);
        final int digestLength = digestOperand.putRange(target, limit, digests, rows);
        target.putBytes(limit + digestLength, to, toOffset, toLength);
        return endExpected(digestLength + toLength);
    }

    /** Adds the condition that a lease is alive. Unlike the other conditions, it may be added after operations. */
    public KeyValueBatch ifLeaseAlive(final long leaseId) {
        final int insertAt = operationsOffset == 0 ? limit : operationsOffset;
        final int tailLength = limit - insertAt;
        final boolean hasOperations = operationsOffset != 0;
        moveUp(insertAt, LEASE_CONDITION_LENGTH + (conditions + 1 == BatchReader.WIDE_COUNT ? Integer.BYTES : 0));
        limit = insertAt;
        operationsOffset = 0;
        condition(ConditionType.LEASE, KeyValueCommands.DEFAULT_TABLE, target, 0, 0, target, 0, 0);
        fillExpected(leaseId, target, 0, 0);
        operationsOffset = hasOperations ? limit : 0;
        limit += tailLength;
        return this;
    }

    /** Writes a number followed by bytes as the operand of the last condition, which was appended with an empty operand. */
    private KeyValueBatch fillExpected(final long number, final DirectBuffer bytes, final int offset, final int length) {
        target.putLong(limit, number, LITTLE_ENDIAN);
        target.putBytes(limit + Long.BYTES, bytes, offset, length);
        return endExpected(Long.BYTES + length);
    }

    /** Makes the bytes that were written at the limit the operand of the last condition. */
    private KeyValueBatch endExpected(final int length) {
        target.putInt(limit - Integer.BYTES, length, LITTLE_ENDIAN);
        limit += length;
        return this;
    }

    /**
     * Adds an operation that sets a key to a value.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link KeyValueCommands#NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    public KeyValueBatch put(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer value, final int valueOffset, final int valueLength, final long ttlMs) {
        return operation(OperationType.PUT, tableId, key, keyOffset, keyLength, value, valueOffset, valueLength, KeyValueCommands.encodeTtl(ttlMs));
    }

    /**
     * Adds a put with an absolute expiry time. If that time has already passed when the batch is applied, the key is deleted instead.
     *
     * @param expiryMs the log time at which the key expires, or {@link Long#MAX_VALUE} for no expiry.
     */
    public KeyValueBatch putUntil(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer value, final int valueOffset, final int valueLength, final long expiryMs) {
        return operation(OperationType.PUT_UNTIL, tableId, key, keyOffset, keyLength, value, valueOffset, valueLength, expiryMs);
    }

    /** Adds an operation that deletes a key, if it exists. */
    public KeyValueBatch delete(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        return operation(OperationType.DELETE, tableId, key, keyOffset, keyLength, key, 0, 0, 0);
    }

    /**
     * Adds an operation that adds {@code delta} to a key's value, a decimal 64-bit integer. An absent key counts as 0. If the value is not a number
     * or the sum overflows, the entire batch fails.
     */
    public KeyValueBatch increment(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength, final long delta) {
        return operation(OperationType.INCREMENT, tableId, key, keyOffset, keyLength, key, 0, 0, delta);
    }

    /**
     * Adds an operation that deletes all keys from {@code from} (inclusive) to {@code to} (exclusive). A bound of length 0 leaves that end of the
     * range open.
     */
    public KeyValueBatch deleteRange(
        final int tableId, final DirectBuffer from, final int fromOffset, final int fromLength,
        final DirectBuffer to, final int toOffset, final int toLength) {
        return operation(OperationType.DELETE_RANGE, tableId, from, fromOffset, fromLength, to, toOffset, toLength, 0);
    }

    /** Finishes the batch and returns its encoded length in bytes. */
    public int length() {
        if (operationsOffset == 0) {
            beginOperations();
        }
        return limit - start;
    }

    private KeyValueBatch condition(
        final ConditionType type, final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer value, final int valueOffset, final int valueLength) {
        if (operationsOffset != 0) {
            throw new IllegalStateException("a batch takes its conditions before its operations");
        }
        target.putInt(limit + BatchEncoder.ConditionsEncoder.tableIdEncodingOffset(), tableId, LITTLE_ENDIAN);
        target.putByte(limit + BatchEncoder.ConditionsEncoder.kindEncodingOffset(), (byte) type.value());
        limit += BatchEncoder.ConditionsEncoder.sbeBlockLength();
        append(key, keyOffset, keyLength);
        append(value, valueOffset, valueLength);
        conditions = count(conditionsOffset, conditions);
        return this;
    }

    private KeyValueBatch operation(
        final OperationType type, final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final DirectBuffer value, final int valueOffset, final int valueLength, final long ttlMs) {
        if (operationsOffset == 0) {
            beginOperations();
        }
        target.putInt(limit + BatchEncoder.OperationsEncoder.tableIdEncodingOffset(), tableId, LITTLE_ENDIAN);
        target.putByte(limit + BatchEncoder.OperationsEncoder.kindEncodingOffset(), (byte) type.value());
        target.putLong(limit + BatchEncoder.OperationsEncoder.ttlMsEncodingOffset(), ttlMs, LITTLE_ENDIAN);
        limit += BatchEncoder.OperationsEncoder.sbeBlockLength();
        append(key, keyOffset, keyLength);
        append(value, valueOffset, valueLength);
        operations = count(operationsOffset, operations);
        return this;
    }

    private void beginOperations() {
        operationsOffset = limit;
        limit = beginGroup(operationsOffset, BatchEncoder.OperationsEncoder.sbeBlockLength());
    }

    private int beginGroup(final int groupOffset, final int blockLength) {
        target.putShort(groupOffset + GroupSizeEncodingEncoder.blockLengthEncodingOffset(), (short) blockLength, LITTLE_ENDIAN);
        target.putShort(groupOffset + COUNT_OFFSET, (short) 0, LITTLE_ENDIAN);
        return groupOffset + GroupSizeEncodingEncoder.ENCODED_LENGTH;
    }

    private int count(final int groupOffset, final int before) {
        final int count = before + 1;
        final int wideOffset = groupOffset + GroupSizeEncodingEncoder.ENCODED_LENGTH;
        if (count == BatchReader.WIDE_COUNT) {
            moveUp(wideOffset, Integer.BYTES);
            limit += Integer.BYTES;
        }
        if (count >= BatchReader.WIDE_COUNT) {
            target.putInt(wideOffset, count, LITTLE_ENDIAN);
        }
        target.putShort(groupOffset + COUNT_OFFSET, (short) Math.min(count, BatchReader.WIDE_COUNT), LITTLE_ENDIAN);
        return count;
    }

    /** Moves the bytes from {@code offset} to the limit, last byte first, because the two ranges overlap. */
    private void moveUp(final int offset, final int distance) {
        int end = limit;
        for (; end - Long.BYTES >= offset; end -= Long.BYTES) {
            target.putLong(end - Long.BYTES + distance, target.getLong(end - Long.BYTES));
        }
        for (; end > offset; end--) {
            target.putByte(end - 1 + distance, target.getByte(end - 1));
        }
    }

    private void append(final DirectBuffer source, final int offset, final int length) {
        target.putInt(limit, length, LITTLE_ENDIAN);
        limit += Integer.BYTES;
        target.putBytes(limit, source, offset, length);
        limit += length;
    }
}
