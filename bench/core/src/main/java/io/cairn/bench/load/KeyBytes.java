package io.cairn.bench.load;

import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.SplittableRandom;

/**
 * Generates keys and values from a key number. A key starts with an eight-byte bijective hash of its number, so consecutive numbers are scattered
 * over the key space; the rest is filler. A value starts with its key's number, so that reads can be validated. The rest is random, so that
 * compression gives no advantage.
 *
 * <p>Owned by the generator thread. Each call overwrites the buffer that it returns.
 */
public final class KeyBytes {
    /** Minimum key length, which must hold the hashed key number. */
    public static final int KEY_BYTES_MIN = 8;
    /** Minimum value length, which must hold the key number. */
    public static final int VALUE_BYTES_MIN = 8;

    /** Only this many leading bytes of a value differ between keys. Stores compress page by page, so they cannot exploit the identical remainder. */
    private static final int VARIED_BYTES_MAX = 4096;
    private static final int NOISE_OFFSETS = 1 << 18;
    private static final byte[] NOISE = noise(NOISE_OFFSETS + VARIED_BYTES_MAX, 1);

    private final UnsafeBuffer key;
    private final UnsafeBuffer value;

    /**
     * Allocates the key and value buffers.
     *
     * @param keyBytes the length of every key, at least {@link #KEY_BYTES_MIN}.
     * @param valueBytes the length of every value, at least {@link #VALUE_BYTES_MIN}.
     */
    public KeyBytes(final int keyBytes, final int valueBytes) {
        if (keyBytes < KEY_BYTES_MIN) {
            throw new IllegalArgumentException("a key takes at least " + KEY_BYTES_MIN + " bytes, not " + keyBytes);
        }
        if (valueBytes < VALUE_BYTES_MIN) {
            throw new IllegalArgumentException("a value takes at least " + VALUE_BYTES_MIN + " bytes, not " + valueBytes);
        }
        key = new UnsafeBuffer(new byte[keyBytes]);
        value = new UnsafeBuffer(noise(valueBytes, 2));
        fill(key);
    }

    private static byte[] noise(final int length, final long seed) {
        final byte[] bytes = new byte[length];
        new SplittableRandom(seed).nextBytes(bytes);
        return bytes;
    }

    private static void fill(final MutableDirectBuffer buffer) {
        for (int i = 0; i < buffer.capacity(); i++) {
            buffer.putByte(i, (byte) ('a' + i % 26));
        }
    }

    /** Hashes a 64-bit value bijectively, with the finalizer of SplitMix64. */
    public static long mix(final long value) {
        long z = value + 0x9E3779B97F4A7C15L;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    /** Returns the key with the given zero-based number. The key fills the buffer, which is valid until the next call. */
    public UnsafeBuffer key(final int number) {
        key.putLong(0, mix(number), ByteOrder.BIG_ENDIAN);
        return key;
    }

    /**
     * Returns a value for the given key number. The value fills the buffer, which is valid until the next call.
     *
     * @param stamp distinguishes successive values of the same key. It is stored only in values of at least 16 bytes.
     */
    public UnsafeBuffer value(final int number, final long stamp) {
        value.putBytes(0, NOISE, (int) mix(number) & NOISE_OFFSETS - 1, Math.min(value.capacity(), VARIED_BYTES_MAX));
        value.putLong(0, number, ByteOrder.LITTLE_ENDIAN);
        if (value.capacity() >= Long.BYTES * 2) {
            value.putLong(Long.BYTES, stamp, ByteOrder.LITTLE_ENDIAN);
        }
        return value;
    }

    public int keyBytes() {
        return key.capacity();
    }

    public int valueBytes() {
        return value.capacity();
    }
}
