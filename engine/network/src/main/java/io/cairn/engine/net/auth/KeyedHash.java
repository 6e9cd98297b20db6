package io.cairn.engine.net.auth;

import io.cairn.engine.client.EngineException;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Allocation-free HMAC-SHA256 (RFC 2104) on top of the JDK's SHA-256. {@code javax.crypto.Mac} would allocate an array for every message. Not
 * thread-safe.
 */
final class KeyedHash {
    /** Length of a hash, in bytes. */
    static final int LENGTH = 32;

    private static final int CHUNK_LENGTH = 4_096;

    private final MessageDigest digest;
    private final byte[] chunk = new byte[CHUNK_LENGTH];
    private final byte[] result = new byte[LENGTH];
    private final UnsafeBuffer words = new UnsafeBuffer(result);
    private MacKey key;

    KeyedHash() {
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (final NoSuchAlgorithmException ex) {
            throw new EngineException("this JVM has no SHA-256: use one that has", ex);
        }
    }

    KeyedHash begin(final MacKey with) {
        key = with;
        digest.reset();
        digest.update(with.inner());
        return this;
    }

    KeyedHash add(final byte[] bytes) {
        digest.update(bytes);
        return this;
    }

    KeyedHash add(final DirectBuffer buffer, final int offset, final int length) {
        for (int done = 0; done < length; done += CHUNK_LENGTH) {
            final int part = Math.min(CHUNK_LENGTH, length - done);
            buffer.getBytes(offset + done, chunk, 0, part);
            digest.update(chunk, 0, part);
        }
        return this;
    }

    /** Finishes the hash. The methods below use the result until the next call. */
    KeyedHash end() {
        try {
            digest.digest(result, 0, LENGTH);
            digest.update(key.outer());
            digest.update(result);
            digest.digest(result, 0, LENGTH);
            return this;
        } catch (final DigestException ex) {
            throw new IllegalStateException(ex);
        }
    }

    /** Returns the given 8-byte word of the hash, in native byte order. */
    long word(final int number) {
        return words.getLong(number * Long.BYTES);
    }

    /** Writes the MAC, which is the first 16 bytes of the hash. */
    void putMac(final MutableDirectBuffer buffer, final int offset) {
        buffer.putLong(offset, word(0));
        buffer.putLong(offset + Long.BYTES, word(1));
    }

    /** Returns true if the buffer holds the MAC. The comparison takes constant time, to prevent timing attacks. */
    boolean matchesMac(final DirectBuffer buffer, final int offset) {
        return (buffer.getLong(offset) ^ word(0) | buffer.getLong(offset + Long.BYTES) ^ word(1)) == 0;
    }

    /** Returns a copy of the hash. */
    byte[] bytes() {
        return result.clone();
    }
}
