package io.cairn.streams;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;

/**
 * Encodes keys longer than {@link #PREFIX_BYTES}, since Kafka Streams does not limit key length. Such a key is stored as its prefix followed by the
 * SHA-256 of the full key. The stored value starts with the length of the key's remainder and the remainder itself. Long keys with the same prefix
 * are adjacent in the tree, and {@link TreeScan} sorts them.
 */
final class LongKeys {
    static final int PREFIX_BYTES = 32 << 10;

    private static final int HASH_BYTES = 32;

    private LongKeys() {
    }

    /** Returns true if the key exceeds the prefix length. The result is the same for a key and its stored form. */
    static boolean isLong(final byte[] key) {
        return key.length > PREFIX_BYTES;
    }

    static byte[] storedKey(final byte[] key) {
        try {
            final byte[] hash = MessageDigest.getInstance("SHA-256").digest(key);
            return ByteBuffer.allocate(PREFIX_BYTES + HASH_BYTES).put(key, 0, PREFIX_BYTES).put(hash).array();
        } catch (final NoSuchAlgorithmException ex) {
            throw new IllegalStateException("every JVM must have SHA-256", ex);
        }
    }

    static byte[] storedValue(final byte[] key, final byte[] value) {
        final int rest = key.length - PREFIX_BYTES;
        return ByteBuffer.allocate(Integer.BYTES + rest + value.length).putInt(rest).put(key, PREFIX_BYTES, rest).put(value).array();
    }

    static byte[] key(final byte[] storedKey, final byte[] storedValue) {
        final int rest = ByteBuffer.wrap(storedValue).getInt();
        return ByteBuffer.allocate(PREFIX_BYTES + rest).put(storedKey, 0, PREFIX_BYTES).put(storedValue, Integer.BYTES, rest).array();
    }

    static byte[] value(final byte[] storedValue) {
        return Arrays.copyOfRange(storedValue, Integer.BYTES + ByteBuffer.wrap(storedValue).getInt(), storedValue.length);
    }

    /** Returns a bound that sorts before all stored long keys with this key's prefix, and after every smaller key. */
    static byte[] beforeGroup(final byte[] key) {
        final byte[] bound = Arrays.copyOf(key, PREFIX_BYTES + 1);
        bound[PREFIX_BYTES] = 0;
        return bound;
    }

    /** Returns a bound that sorts after all stored long keys with this key's prefix, and before every greater key. */
    static byte[] afterGroup(final byte[] key) {
        final byte[] bound = Arrays.copyOf(key, PREFIX_BYTES + HASH_BYTES + 1);
        Arrays.fill(bound, PREFIX_BYTES, bound.length, (byte)-1);
        return bound;
    }
}
