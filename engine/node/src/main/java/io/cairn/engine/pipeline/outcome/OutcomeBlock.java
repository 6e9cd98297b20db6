package io.cairn.engine.pipeline.outcome;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * An in-memory block with the outcomes of consecutive entries. An entry that took effect exactly as logged needs no record. Every other entry has
 * this little-endian record:
 *
 * <pre>
 *   i64 index | u8 tookEffect | i32 detailsLength | details
 * </pre>
 *
 * <p>The Applier appends. Other threads read the first {@link #length} bytes while they hold the monitor of {@link Outcomes}.
 */
final class OutcomeBlock {
    static final int CAPACITY = 64 << 10;
    static final int EFFECT_OFFSET = 8;
    static final int LENGTH_OFFSET = 9;
    static final int HEADER_LENGTH = 13;

    final UnsafeBuffer records;
    /** Written before the block is linked into the list, which publishes it. */
    long firstIndex;
    /** {@link Long#MAX_VALUE} while the block is still open for appends. */
    volatile long lastIndex;
    /** The bytes of complete records. It is written after them, and only grows until the block is recycled. */
    volatile int length;
    /** Null for the newest block. It is set only after {@link #lastIndex} is final. */
    volatile OutcomeBlock next;

    OutcomeBlock(final int capacity) {
        records = new UnsafeBuffer(new byte[capacity]);
    }

    OutcomeBlock begin(final long index) {
        firstIndex = index;
        lastIndex = Long.MAX_VALUE;
        length = 0;
        next = null;
        return this;
    }

    boolean isSealed() {
        return lastIndex != Long.MAX_VALUE;
    }

    void append(final long index, final boolean tookEffect, final DirectBuffer details, final int detailsLength) {
        final int offset = length;
        records.putLong(offset, index, LITTLE_ENDIAN);
        records.putByte(offset + EFFECT_OFFSET, (byte)(tookEffect ? 1 : 0));
        records.putInt(offset + LENGTH_OFFSET, detailsLength, LITTLE_ENDIAN);
        records.putBytes(offset + HEADER_LENGTH, details, 0, detailsLength);
        length = offset + HEADER_LENGTH + detailsLength;
    }
}
