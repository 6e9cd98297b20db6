package io.cairn.engine.divergence;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The hash of the effects of a range of entries that ends at a mark entry, as computed by one member or agreed by a majority. Hello messages and log
 * entries encode it in little-endian order:
 *
 * <pre>
 *   markIndex i64 | markTerm i64 | afterIndex i64 | firstIndex i64 | value i64
 * </pre>
 *
 * <p>A member that starts from a snapshot between two marks has hashed only the later entries. Two hashes are therefore comparable only if neither
 * includes an effect of an entry that the other has not covered. Mutable for reuse, and not thread-safe.
 */
public final class RangeHash {
    /** Encoded length in bytes. */
    public static final int LENGTH = 5 * Long.BYTES;

    /** The index of the mark entry that ends the range, or 0 if this object holds no hash. */
    long markIndex;
    /** The term of the mark entry. Together with its index, it identifies the log up to the mark. */
    long markTerm;
    /** The range starts after this index, which is that of the previous mark or of a later snapshot. */
    long afterIndex;
    /** The first entry in the range that had an effect, or the mark's index if none had. */
    long firstIndex;
    long value;

    /** Returns the index of the mark entry that ends the range, or 0 if this object holds no hash. */
    public long markIndex() {
        return markIndex;
    }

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

    /** Returns true if the two hashes show that the same entries had different effects. Returns false if they agree or are not comparable. */
    public boolean contradicts(final RangeHash other) {
        return hasMarkOf(other) && value != other.value && Math.max(afterIndex, other.afterIndex) < Math.min(firstIndex, other.firstIndex);
    }

    /** Describes, for an error message, the range of entries in which this hash and a {@linkplain #contradicts contradicting} one may differ. */
    public String rangeWith(final RangeHash other) {
        return "entries " + Math.min(firstIndex, other.firstIndex) + " to " + markIndex;
    }

    public void encode(final MutableDirectBuffer buffer, final int offset) {
        buffer.putLong(offset, markIndex, LITTLE_ENDIAN);
        buffer.putLong(offset + 8, markTerm, LITTLE_ENDIAN);
        buffer.putLong(offset + 16, afterIndex, LITTLE_ENDIAN);
        buffer.putLong(offset + 24, firstIndex, LITTLE_ENDIAN);
        buffer.putLong(offset + 32, value, LITTLE_ENDIAN);
    }

    public void decode(final DirectBuffer buffer, final int offset) {
        markIndex = buffer.getLong(offset, LITTLE_ENDIAN);
        markTerm = buffer.getLong(offset + 8, LITTLE_ENDIAN);
        afterIndex = buffer.getLong(offset + 16, LITTLE_ENDIAN);
        firstIndex = buffer.getLong(offset + 24, LITTLE_ENDIAN);
        value = buffer.getLong(offset + 32, LITTLE_ENDIAN);
    }
}
