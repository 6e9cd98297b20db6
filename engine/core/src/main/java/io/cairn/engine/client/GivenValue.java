package io.cairn.engine.client;

import java.io.Serializable;
import java.lang.constant.Constable;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;

/**
 * A value that a caller has passed to a {@link TableMap}, to be set beside stored ones. Decoding those overwrites it if it is the object that the
 * codec reuses. Encoding it first would keep its content, but empties it if the codec drains a buffer.
 *
 * <p>So it is encoded first only if it is known as the codec's object, or if a comparison needs its encoding anyway. Otherwise its hash code shows
 * whether it was overwritten.
 */
final class GivenValue<V> {
    private static final Set<Class<?>> MARKERS = Set.of(Serializable.class, Cloneable.class);
    /** The given value that a codec last returned on this thread, and that codec. */
    private static final ThreadLocal<WeakReference<Object>> RETURNED = ThreadLocal.withInitial(() -> new WeakReference<>(null));
    private static final ThreadLocal<WeakReference<Object>> RETURNED_BY = ThreadLocal.withInitial(() -> new WeakReference<>(null));

    private final TypedTable<?, V> table;
    private final Object value;
    /** A class that the codec has returned, or null. */
    private final Class<?> decodedClass;
    private final int hash;
    /** Null until it is needed. */
    private Boolean isComparedByEncoding;
    /** The encoding of the value as it was given. Null until it is needed, or if the codec does not take the value. */
    private byte[] encoded;
    private boolean wasReturned;

    GivenValue(final TypedTable<?, V> table, final Object value, final Class<?> decodedClass) {
        this.table = table;
        this.value = value;
        this.decodedClass = decodedClass;
        hash = hashOfValue();
    }

    static <V> GivenValue<V> ofRow(final TypedTable<?, V> table, final KeyValueTable.Row row) {
        final GivenValue<V> given = new GivenValue<>(table, table.decodeValue(row.key(), row.value().clone()), null);
        given.encoded = row.value();
        return given;
    }

    boolean matches(final byte[] key, final byte[] bytes) {
        return bytes != null && matchesConsuming(key, bytes.clone());
    }

    /**
     * Also compares the encodings, because arrays and many other values have no {@code equals} that holds for a decoded copy.
     *
     * @param row a stored value, which the codec may change.
     */
    boolean matchesConsuming(final byte[] key, final byte[] row) {
        if (value == null) {
            return false;
        }
        if (isComparedByEncoding == null) {
            isComparedByEncoding = hasDecodedClass() && lacksEquals();
        }
        if (isComparedByEncoding) {
            keepEncoding();
        }
        final byte[] bytes = keepForComparison(row);
        final V stored = decode(key, row);
        if (stored == value) {
            return Arrays.equals(bytes, encoded) || isUnchanged(key, bytes);
        }
        if (stored == null) {
            return false;
        }
        if (stored.equals(value)) {
            return Arrays.equals(bytes, encoded) || !isDrained(key);
        }
        if (stored.getClass() != value.getClass()) {
            return false;
        }
        keepEncoding();
        return Arrays.equals(bytes, encoded) || Arrays.equals(table.encode(stored), encoded);
    }

    /** Encoding may have drained the value. One that parses itself on demand can get another hash code too, but still equals its encoding. */
    private boolean isDrained(final byte[] key) {
        return encoded != null && hasOtherHash() && !value.equals(table.decodeValue(key, encoded.clone()));
    }

    /** Returns the row's bytes in an array that decoding it leaves alone, or null if they are known to differ from this value's encoding. */
    private byte[] keepForComparison(final byte[] row) {
        if (encoded == null) {
            return row.clone();
        }
        return Arrays.equals(row, encoded) ? encoded : null;
    }

    /** Decodes a stored value, which may be null. Throws if this one is lost by that, or was by an earlier attempt. */
    V decodeBeside(final byte[] key, final byte[] bytes) {
        final V stored = bytes == null ? null : decode(key, bytes.clone());
        final boolean isStoredAsGiven = bytes != null && Arrays.equals(bytes, encoded);
        if (wasReturned && !isStoredAsGiven && !isUnchanged(key, bytes)) {
            throw new IllegalArgumentException(
                "table '" + table.raw().name() + "': the codec has decoded the stored value into the object that merge was given; pass a copy");
        }
        return stored;
    }

    private V decode(final byte[] key, final byte[] bytes) {
        // Strings, boxed numbers and enums are never overwritten.
        if (value instanceof Constable) {
            return table.decodeValue(key, bytes);
        }
        final boolean isKnown = RETURNED.get().get() == value && RETURNED_BY.get().get() == table.values();
        if (isKnown) {
            keepEncoding();
        }
        final V stored = table.decodeValue(key, bytes);
        wasReturned |= stored == value;
        if (wasReturned && !isKnown) {
            RETURNED.set(new WeakReference<>(value));
            RETURNED_BY.set(new WeakReference<>(table.values()));
        }
        return stored;
    }

    /** A value with a supertype, such as a stream or an iterator, may be decoded as another class, and is then never encoded for a comparison. */
    private boolean hasDecodedClass() {
        final Class<?> type = value.getClass();
        final boolean hasNoSupertype = type.getSuperclass() == Object.class && MARKERS.containsAll(Arrays.asList(type.getInterfaces()));
        return hasNoSupertype || type == decodedClass;
    }

    private boolean lacksEquals() {
        try {
            return hash == System.identityHashCode(value) && value.getClass().getMethod("equals", Object.class).getDeclaringClass() == Object.class;
        } catch (final NoSuchMethodException | LinkageError unknown) {
            // Another method of the class names a library that is absent.
            return false;
        }
    }

    /** A hash code that differs from call to call shows nothing. */
    private boolean hasOtherHash() {
        final int now = hashOfValue();
        return now != hash && now == hashOfValue();
    }

    /** A value needs no working hash code. That of a cyclic object may never end. */
    private int hashOfValue() {
        try {
            return Objects.hashCode(value);
        } catch (final RuntimeException | AssertionError | LinkageError | StackOverflowError unsupported) {
            return System.identityHashCode(value);
        }
    }

    private void keepEncoding() {
        if (encoded == null && !wasReturned) {
            encoded = encodeIfPossible();
        }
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

    /** The codec has returned this very object, so it is either a constant or reused. */
    private boolean isUnchanged(final byte[] key, final byte[] bytes) {
        if (encoded == null || value instanceof Constable) {
            return hashOfValue() == hash || hashVaries(key, bytes);
        }
        return Arrays.equals(encodeIfPossible(), encoded) || encodingVaries();
    }

    /** Another hash code proves no change if the same bytes do not give the same one again, as with a list of arrays. */
    private boolean hashVaries(final byte[] key, final byte[] bytes) {
        final int before = hashOfValue();
        table.decodeValue(key, bytes == null ? null : bytes.clone());
        return hashOfValue() != before;
    }

    /** Another encoding proves no change if the given value does not get its first one again either, as with a random IV or a timestamp. */
    private boolean encodingVaries() {
        return !Arrays.equals(table.encode(table.decodeValue(new byte[0], encoded.clone())), encoded);
    }
}
