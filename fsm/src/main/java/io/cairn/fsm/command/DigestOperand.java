package io.cairn.fsm.command;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes and decodes the operand of a condition with a digest. Not thread-safe.
 *
 * <pre>
 *   a value   i64 digest, i32 valueLength, [i64 expiryMs], [i64 valueSeed]
 *   a range   i64 digest, i32 rows, i64 bytes, i64 valueSeed, i64 rangeSeed, the range's end
 * </pre>
 *
 * <p>The condition's kind says whether a value has {@code expiryMs}. Without a seed, it has that of the last condition before it that has one.
 */
public final class DigestOperand {
    private static final int LENGTH_OFFSET = Long.BYTES;
    private static final int VALUE_LENGTH = LENGTH_OFFSET + Integer.BYTES;
    private static final int BYTES_OFFSET = VALUE_LENGTH;
    private static final int VALUE_SEED_OFFSET = BYTES_OFFSET + Long.BYTES;
    private static final int RANGE_SEED_OFFSET = VALUE_SEED_OFFSET + Long.BYTES;
    private static final int RANGE_LENGTH = RANGE_SEED_OFFSET + Long.BYTES;

    private final RowDigest.Range range = new RowDigest.Range();
    private boolean hasSeed;
    private long valueSeed;
    private long rangeSeed;
    private long valueDigest;
    private int valueLength;
    private long expiryMs;

    /** Starts at the first condition of a batch. */
    public void reset() {
        hasSeed = false;
    }

    /** Encodes the operand for a value, and returns its length. */
    public int putValue(
        final MutableDirectBuffer target, final int offset, final RowDigest digests, final long digest, final int length, final long expiry) {
        target.putLong(offset, digest, LITTLE_ENDIAN);
        target.putInt(offset + LENGTH_OFFSET, length, LITTLE_ENDIAN);
        int end = offset + VALUE_LENGTH;
        if (expiry != RowDigest.ANY_EXPIRY) {
            target.putLong(end, expiry, LITTLE_ENDIAN);
            end += Long.BYTES;
        }
        if (!hasSeed || valueSeed != digests.valueSeed()) {
            useSeed(digests.valueSeed());
            target.putLong(end, valueSeed, LITTLE_ENDIAN);
            end += Long.BYTES;
        }
        return end - offset;
    }

    /** Encodes the operand for a range up to the range's end, and returns that length. */
    public int putRange(final MutableDirectBuffer target, final int offset, final RowDigest digests, final RowDigest.Range rows) {
        useSeed(digests.valueSeed());
        target.putLong(offset, rows.digest(), LITTLE_ENDIAN);
        target.putInt(offset + LENGTH_OFFSET, (int)Math.min(rows.rows(), Integer.MAX_VALUE), LITTLE_ENDIAN);
        target.putLong(offset + BYTES_OFFSET, rows.bytes(), LITTLE_ENDIAN);
        target.putLong(offset + VALUE_SEED_OFFSET, valueSeed, LITTLE_ENDIAN);
        target.putLong(offset + RANGE_SEED_OFFSET, digests.rangeSeed(), LITTLE_ENDIAN);
        return RANGE_LENGTH;
    }

    /** Decodes the operand for a value, and leaves it empty. Returns false if it is malformed. */
    boolean readValue(final Bytes operand, final boolean hasExpiry) {
        final DirectBuffer buffer = operand.buffer();
        final int offset = operand.offset();
        final int unseededLength = VALUE_LENGTH + (hasExpiry ? Long.BYTES : 0);
        if (operand.length() == unseededLength + Long.BYTES) {
            useSeed(buffer.getLong(offset + unseededLength, LITTLE_ENDIAN));
        } else if (operand.length() != unseededLength || !hasSeed) {
            return false;
        }
        valueDigest = buffer.getLong(offset, LITTLE_ENDIAN);
        valueLength = buffer.getInt(offset + LENGTH_OFFSET, LITTLE_ENDIAN);
        expiryMs = hasExpiry ? buffer.getLong(offset + VALUE_LENGTH, LITTLE_ENDIAN) : RowDigest.ANY_EXPIRY;
        operand.wrap(buffer, offset, 0);
        return valueLength >= 0 && (!hasExpiry || expiryMs >= 0);
    }

    /** Decodes the operand for a range, and leaves the range's end in it. Returns false if it is malformed. */
    boolean readRange(final Bytes operand, final boolean coversExpiries) {
        if (operand.length() < RANGE_LENGTH) {
            return false;
        }
        final DirectBuffer buffer = operand.buffer();
        final int offset = operand.offset();
        range.set(
            coversExpiries, buffer.getInt(offset + LENGTH_OFFSET, LITTLE_ENDIAN), buffer.getLong(offset + BYTES_OFFSET, LITTLE_ENDIAN),
            buffer.getLong(offset, LITTLE_ENDIAN));
        useSeed(buffer.getLong(offset + VALUE_SEED_OFFSET, LITTLE_ENDIAN));
        rangeSeed = buffer.getLong(offset + RANGE_SEED_OFFSET, LITTLE_ENDIAN);
        operand.wrap(buffer, offset + RANGE_LENGTH, operand.length() - RANGE_LENGTH);
        return range.rows() >= 0 && range.bytes() >= 0;
    }

    private void useSeed(final long seed) {
        hasSeed = true;
        valueSeed = seed;
    }

    /** Returns what the range that was just read counts toward {@link Limits#BATCH_DIGESTED_BYTES_MAX}. Sums of these cannot overflow. */
    long rangeCostBytes() {
        return Math.min(Math.min(range.bytes(), Integer.MAX_VALUE) + range.rows() * Limits.DIGESTED_ROW_OVERHEAD_BYTES, Integer.MAX_VALUE);
    }

    /** Gives the seeds of the condition that was just read to {@code digests}, and returns that. */
    public RowDigest seed(final RowDigest digests) {
        return digests.seed(valueSeed, rangeSeed);
    }

    public long valueDigest() {
        return valueDigest;
    }

    public int valueLength() {
        return valueLength;
    }

    /** Returns the expiry that a value must have, or {@link RowDigest#ANY_EXPIRY}. */
    public long expiryMs() {
        return expiryMs;
    }

    public RowDigest.Range range() {
        return range;
    }
}
