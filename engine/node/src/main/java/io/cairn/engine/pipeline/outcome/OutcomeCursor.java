package io.cairn.engine.pipeline.outcome;

import io.cairn.fsm.Bytes;
import org.agrona.ExpandableArrayBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Reads {@link Outcomes} in log order from a private copy of one block, so it keeps no file open and no memory pinned. Not thread safe. */
public final class OutcomeCursor {
    private static final long NO_BLOCK = -1;

    private final Outcomes outcomes;
    private final ExpandableArrayBuffer records = new ExpandableArrayBuffer();
    private final Bytes details = new Bytes();
    /** The first index of the in-memory block that was copied. That block may have grown since. */
    private long blockIndex = NO_BLOCK;
    /** The copy covers the entries up to this index; 0 if it is empty. */
    private long lastIndex;
    /** The bytes in {@link #records}. */
    private int length;
    /** The first record that is not before the current entry, or {@link #length} if there is none. */
    private int offset;
    private boolean tookEffect;

    public OutcomeCursor(final Outcomes outcomes) {
        this.outcomes = outcomes;
    }

    /**
     * Moves to the outcome of an entry.
     *
     * @param index must not be less than in the previous call.
     * @return false if the outcome is unknown.
     */
    public boolean moveTo(final long index) {
        details.clear();
        if (index > lastIndex && !outcomes.load(index, this)) {
            return false;
        }
        while (offset < length && records.getLong(offset, LITTLE_ENDIAN) < index) {
            offset += OutcomeBlock.HEADER_LENGTH + detailsLength();
        }
        tookEffect = true;
        if (offset < length && records.getLong(offset, LITTLE_ENDIAN) == index) {
            tookEffect = records.getByte(offset + OutcomeBlock.EFFECT_OFFSET) != 0;
            details.wrap(records, offset + OutcomeBlock.HEADER_LENGTH, detailsLength());
        }
        return true;
    }

    /** Returns false if the entry is a command that changed nothing. */
    public boolean tookEffect() {
        return tookEffect;
    }

    /** Returns the entry's {@link io.cairn.fsm.ChangeDetails}, valid until the cursor moves. */
    public Bytes details() {
        return details;
    }

    void copy(final OutcomeBlock block, final long last) {
        if (block.firstIndex != blockIndex) {
            clear();
            blockIndex = block.firstIndex;
        }
        final int end = block.length;
        records.putBytes(length, block.records, length, end - length);
        onFilled(end, last);
    }

    /** Empties the cursor and returns its buffer for refilling. */
    ExpandableArrayBuffer clear() {
        blockIndex = NO_BLOCK;
        offset = 0;
        onFilled(0, 0);
        return records;
    }

    void onFilled(final int recordsLength, final long last) {
        length = recordsLength;
        lastIndex = last;
    }

    private int detailsLength() {
        return records.getInt(offset + OutcomeBlock.LENGTH_OFFSET, LITTLE_ENDIAN);
    }
}
