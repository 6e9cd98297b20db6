package io.cairn.engine.table;

import io.cairn.engine.client.typed.TypedRows;

import java.lang.constant.Constable;
import java.util.Arrays;
import java.util.Objects;

/**
 * A value that a caller has passed to a {@link TableMap}, to be set beside stored ones. It is encoded once, before anything is decoded, and those
 * bytes stand for it afterwards. The object itself cannot: encoding may drain it, and decoding overwrites it if the codec reuses it. Not thread-safe.
 */
final class GivenValue<V> {
    private final TypedRows<?, V> table;
    /** Null for an object that is no value of the table. */
    private final byte[] encoded;
    /** Decoded from {@link #encoded} by the first comparison that needs it. */
    private V copy;

    GivenValue(final TypedRows<?, V> table, final byte[] encoded) {
        this.table = table;
        this.encoded = encoded;
    }

    /** A map may be asked for null, or for an object of any type. Neither matches a row. */
    @SuppressWarnings("unchecked")
    static <V> GivenValue<V> of(final TypedRows<?, V> table, final Object value) {
        try {
            return new GivenValue<>(table, value == null ? null : table.encodeToKeep((V)value));
        } catch (final ClassCastException otherType) {
            return new GivenValue<>(table, null);
        }
    }

    private V decode(final byte[] key) {
        return table.decodeValue(key, encoded.clone());
    }

    /**
     * Returns true if a row holds this value: if the two are equal, or have the same encoding. Arrays and many other values have no {@code equals}
     * that holds for a copy, and sets or encrypted values have more than one encoding.
     *
     * @param row null if the key is absent.
     */
    boolean matches(final byte[] key, final byte[] row) {
        if (row == null || encoded == null) {
            return false;
        }
        if (Arrays.equals(row, encoded)) {
            return true;
        }
        if (copy == null) {
            copy = decodeIfPossible();
            requireComparable(key);
        }
        final V stored = table.decodeValue(key, row.clone());
        if (stored == null || copy == null) {
            return false;
        }
        if (stored == copy) {
            return stored instanceof Constable || holdsOneValueForBoth(key, row);
        }
        return Objects.deepEquals(stored, copy) || Arrays.equals(table.encode(stored), encoded);
    }

    /** A codec may encode an object of another type, such as by its {@code toString}, and then fail to decode it. */
    private V decodeIfPossible() {
        try {
            return table.values().decode(encoded.clone());
        } catch (final IllegalArgumentException | ClassCastException otherType) {
            return null;
        }
    }

    /** Throws if not even two copies of this value would match, so that no answer could be trusted. */
    private void requireComparable(final byte[] key) {
        if (copy == null || copy instanceof Constable) {
            return;
        }
        final V second = decode(key);
        final boolean hasEquality = second == copy ? second.hashCode() != System.identityHashCode(second) : Objects.deepEquals(second, copy);
        if (!hasEquality && encodingVaries(key)) {
            copy = null;
            throw new IllegalArgumentException("table '" + table.raw().name() + "': the map cannot compare values, because their encoding varies; " +
                "give " + second.getClass().getName() + " the methods equals and hashCode, or use compute");
        }
    }

    private boolean encodingVaries(final byte[] key) {
        return !Arrays.equals(table.encodeToKeep(decode(key)), table.encode(decode(key)));
    }

    /** The codec returns one object for this value and for the row. That is either a shared constant, or an object that it overwrites. */
    private boolean holdsOneValueForBoth(final byte[] key, final byte[] row) {
        return encodingVaries(key) ? decode(key).hashCode() == table.decodeValue(key, row.clone()).hashCode() :
            Arrays.equals(table.encodeToKeep(decode(key)), table.encode(table.decodeValue(key, row.clone())));
    }

    /**
     * Returns this value as an object that decoding the row does not change, because {@code merge} needs both at once. A codec that reuses its object
     * can give no such copy. The caller's object then serves, if it is provably intact.
     */
    V beside(final byte[] key, final byte[] row, final V original) {
        final V decoded = decode(key);
        final V stored = table.decodeValue(key, row.clone());
        if (decoded != stored) {
            return decoded;
        }
        if (original != stored && Arrays.equals(table.encode(original), encoded)) {
            return original;
        }
        if (matches(key, row)) {
            return stored;
        }
        throw new IllegalArgumentException("table '" + table.raw().name() + "': merge needs two values at once, but the codec reuses its object; " +
            "pass a copy that encoding leaves unchanged, or use compute");
    }
}
