package io.cairn.engine.divergence;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The hash of the effects of the entries up to a mark, as one member or a majority computed it. In introductions and log entries, little-endian:
 *
 * <pre>
 *   markIndex i64 | markTerm i64 | afterIndex i64 | firstIndex i64 | value i64
 * </pre>
 *
 * A member that starts from a snapshot between two marks has seen only the later entries. Two hashes are therefore compared only if neither has an
 * effect among entries that the other has not seen. Mutable, so that it can be reused; owner: one thread.
 */
public final class RangeHash {
    /** Encoded length in bytes. */
    public static final int LENGTH = 5 * Long.BYTES;

    /** The entry that ends the range; 0 for no hash. */
    long markIndex;
    /** With the index it identifies the log up to the mark. */
    long markTerm;
    /** Entries after this one were hashed: the previous mark, or a later snapshot. */
    long afterIndex;
    /** The first of them that had an effect; the mark if none had. */
    long firstIndex;
    long value;

    /** @return the entry that ends the range; 0 for no hash. */
    public long markIndex() {
        return markIndex;
    }

    /** Makes this a copy of another. */
    public void set(final RangeHash other) {
        markIndex = other.markIndex;
        markTerm = other.markTerm;
        afterIndex = other.afterIndex;
        firstIndex = other.firstIndex;
        value = other.value;
    }

    boolean hasMarkOf(final RangeHash other) {
        return markIndex == other.markIndex && markTerm == other.markTerm;
    }

    boolean agreesWith(final RangeHash other) {
        return hasMarkOf(other) && firstIndex == other.firstIndex && value == other.value;
    }

    /** @return true if the same entries had different effects; false if they had the same, or if that cannot be told. */
    public boolean contradicts(final RangeHash other) {
        return hasMarkOf(other) && value != other.value && Math.max(afterIndex, other.afterIndex) < Math.min(firstIndex, other.firstIndex);
    }

    /** @return the entries in which this and a hash that {@linkplain #contradicts contradicts} it can differ, for a message. */
    public String rangeWith(final RangeHash other) {
        return "entries " + Math.min(firstIndex, other.firstIndex) + " to " + markIndex;
    }

    /** Writes {@link #LENGTH} bytes. */
    public void encode(final MutableDirectBuffer buffer, final int offset) {
        buffer.putLong(offset, markIndex, LITTLE_ENDIAN);
        buffer.putLong(offset + 8, markTerm, LITTLE_ENDIAN);
        buffer.putLong(offset + 16, afterIndex, LITTLE_ENDIAN);
        buffer.putLong(offset + 24, firstIndex, LITTLE_ENDIAN);
        buffer.putLong(offset + 32, value, LITTLE_ENDIAN);
    }

    /** Reads {@link #LENGTH} bytes. */
    public void decode(final DirectBuffer buffer, final int offset) {
        markIndex = buffer.getLong(offset, LITTLE_ENDIAN);
        markTerm = buffer.getLong(offset + 8, LITTLE_ENDIAN);
        afterIndex = buffer.getLong(offset + 16, LITTLE_ENDIAN);
        firstIndex = buffer.getLong(offset + 24, LITTLE_ENDIAN);
        value = buffer.getLong(offset + 32, LITTLE_ENDIAN);
    }
}
