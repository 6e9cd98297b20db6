package io.cairn.engine.client;

import java.util.Arrays;

/** A value that a caller has passed to a {@link TableMap}, with its encoding at that time. It may be the object that the codec decodes into. */
final class GivenValue<V> {
    private final TypedTable<?, V> table;
    private final Object value;
    /** Null if the codec does not take the value. */
    private final byte[] encoded;
    private boolean wasDecodedInto;

    GivenValue(final TypedTable<?, V> table, final Object value) {
        this.table = table;
        this.value = value;
        encoded = value == null ? null : encodeIfPossible();
    }

    /** A map may be asked for an object of any type. */
    @SuppressWarnings("unchecked")
    private byte[] encodeIfPossible() {
        try {
            return table.encodeToKeep((V)value);
        } catch (final RuntimeException notAValue) {
            return null;
        }
    }

    /** Also compares the encodings, because arrays and many other values have no {@code equals} that holds for a decoded copy. */
    boolean matches(final V stored) {
        if (stored == null || value == null) {
            return false;
        }
        if (stored == value) {
            return isUnchanged();
        }
        return stored.equals(value) || stored.getClass() == value.getClass() && Arrays.equals(table.encode(stored), encoded);
    }

    /** Throws if this value was lost by decoding the stored one, which may be null. */
    void requireIntactBeside(final V stored) {
        wasDecodedInto |= stored == value;
        if (wasDecodedInto && !isUnchanged()) {
            throw new IllegalArgumentException(
                "table '" + table.raw().name() + "': the codec has decoded the stored value into the object that merge was given; pass a copy");
        }
    }

    private boolean isUnchanged() {
        return Arrays.equals(encodeIfPossible(), encoded);
    }
}
