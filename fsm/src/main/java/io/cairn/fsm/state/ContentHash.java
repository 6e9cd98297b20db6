package io.cairn.fsm.state;

import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A streaming 64-bit hash whose result does not depend on how the input is split across calls. Not thread-safe.
 *
 * <p>Each step consumes eight bytes and is a bijection of the state (xor, multiplication by an odd constant, xor-shift), so two inputs that differ in
 * only one word never collide. The hash is meant for comparing replicas. It is not cryptographic and does not resist deliberate collisions.
 */
public final class ContentHash {
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;
    private static final long SEED = 0xC2B2AE3D27D4EB4FL;

    private long state;
    private long tail;
    private int tailBits;
    private long length;

    /** Creates a hash with no input. */
    public ContentHash() {
        reset();
    }

    /** Discards all input. */
    public ContentHash reset() {
        state = SEED;
        tail = 0;
        tailBits = 0;
        length = 0;
        return this;
    }

    /** Adds a 64-bit word to the hash. */
    public void add(final long word) {
        state = step(state, word);
    }

    /** Adds bytes to the current field. Call {@link #endField()} after the field's last bytes. */
    public void add(final DirectBuffer buffer, final int offset, final int bytes) {
        length += bytes;
        int i = 0;
        while (tailBits != 0 && i < bytes) {
            addByte(buffer.getByte(offset + i++));
        }
        long hash = state;
        for (; i + Long.BYTES <= bytes; i += Long.BYTES) {
            hash = step(hash, buffer.getLong(offset + i, LITTLE_ENDIAN));
        }
        state = hash;
        while (i < bytes) {
            addByte(buffer.getByte(offset + i++));
        }
    }

    /** Ends the current field and hashes its length, so that field boundaries affect the result. */
    public void endField() {
        if (tailBits != 0) {
            state = step(state, tail);
            tail = 0;
            tailBits = 0;
        }
        state = step(state, length);
        length = 0;
    }

    /** Returns the hash of the words and completed fields added so far. */
    public long value() {
        return mix(state);
    }

    /** A bijective finalizer in which every input bit affects every output bit. */
    static long mix(final long value) {
        long hash = (value ^ value >>> 33) * 0xFF51AFD7ED558CCDL;
        hash = (hash ^ hash >>> 33) * 0xC4CEB9FE1A85EC53L;
        return hash ^ hash >>> 33;
    }

    private void addByte(final byte value) {
        tail |= (value & 0xFFL) << tailBits;
        tailBits += Byte.SIZE;
        if (tailBits == Long.SIZE) {
            state = step(state, tail);
            tail = 0;
            tailBits = 0;
        }
    }

    private static long step(final long state, final long word) {
        final long hash = (state ^ word) * MULTIPLIER;
        return hash ^ hash >>> 32;
    }
}
