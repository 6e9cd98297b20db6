package io.cairn.engine.client;

import java.lang.constant.Constable;
import java.util.Arrays;

/** A value that a caller has passed to a {@link TableMap}, with its encoding at that time. It may be the object that the codec decodes into. */
final class GivenValue<V> {
    private final TypedTable<?, V> table;
    private final Object value;
    /** Null if the codec does not take the value. */
    private final byte[] encoded;
    /** True if encoding has changed the value, as it does if the codec drains a buffer. */
    private final boolean isUsedUp;
    /** The value, or a decoded copy if it is used up. */
    private final Object comparable;
    private boolean wasDecodedInto;

    GivenValue(final TypedTable<?, V> table, final Object value) {
        this.table = table;
        this.value = value;
        encoded = value == null ? null : encodeIfPossible(value);
        isUsedUp = encoded != null && encodingHasChangedValue();
        comparable = isUsedUp ? decodeCopy() : value;
    }

    /** A map may be asked for an object of any type. */
    @SuppressWarnings("unchecked")
    private byte[] encodeIfPossible(final Object object) {
        try {
            return table.encodeToKeep((V)object);
        } catch (final RuntimeException notAValue) {
            return null;
        }
    }

    /** Also compares the encodings, because arrays and many other values have no {@code equals} that holds for a decoded copy. */
    boolean matches(final V stored) {
        if (stored == null || value == null) {
            return false;
        }
        if (stored == comparable) {
            return isUnchanged(stored);
        }
        return stored.equals(comparable) || stored.getClass() == value.getClass() && Arrays.equals(table.encode(stored), encoded);
    }

    /** Throws if this value was lost by decoding the stored one, which may be null. */
    void requireIntactBeside(final V stored) {
        wasDecodedInto |= stored == value;
        if (wasDecodedInto && !isUnchanged(value)) {
            throw new IllegalArgumentException(
                "table '" + table.raw().name() + "': the codec has decoded the stored value into the object that merge was given; pass a copy");
        }
    }

    boolean isUsedUp() {
        return isUsedUp;
    }

    private boolean encodingHasChangedValue() {
        if (value instanceof Constable || Arrays.equals(encodeIfPossible(value), encoded)) {
            return false;
        }
        return !encodingVaries() || encodingChangesCopy();
    }

    /** If the encodings vary anyway, only the value itself can show a change. */
    private boolean encodingChangesCopy() {
        final V copy = decodeCopy();
        final int hashBefore = copy.hashCode();
        table.encode(copy);
        return copy.hashCode() != hashBefore;
    }

    /** Returns a copy of the value as it was given. Throws if that has overwritten the stored one, which may be null. */
    V decodeBeside(final V stored) {
        final V copy = decodeCopy();
        if (copy == stored) {
            throw new IllegalArgumentException(
                "table '" + table.raw().name() + "': merge needs a codec that leaves what it encodes unchanged, or decodes into new objects");
        }
        return copy;
    }

    /** The codec has returned this very object, so it is either a constant or reused. Strings, boxed numbers and enums are never overwritten. */
    private boolean isUnchanged(final Object object) {
        return object instanceof Constable || Arrays.equals(encodeIfPossible(object), encoded) || encodingVaries();
    }

    /** Another encoding proves no change if the given value does not get its first one again either, as with a random IV or a timestamp. */
    private boolean encodingVaries() {
        return encoded != null && !Arrays.equals(table.encode(decodeCopy()), encoded);
    }

    private V decodeCopy() {
        return table.decodeValue(new byte[0], encoded.clone());
    }
}
