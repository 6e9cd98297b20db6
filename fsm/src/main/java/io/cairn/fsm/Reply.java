package io.cairn.fsm;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Writes the reply to a command or query: a status code and up to {@link #capacity()} bytes in the caller's buffer. Owned by the thread that wraps
 * it.
 *
 * <p>The buffer never grows. If an append does not fit, the engine replies with {@link ApplyStatus#REPLY_TOO_LONG}, or with
 * {@link ApplyStatus#RESULT_TOO_LONG} for a command that took effect. To return a partial result instead, check {@link #remaining()} before
 * appending, or call {@link #length(int)} afterwards to clear the overflow.
 */
public final class Reply {
    private MutableDirectBuffer buffer;
    private int offset;
    private int capacity;
    private int length;
    private int status;
    private boolean hasOverflowed;
    private int neededLength;

    /** Points this writer at {@code capacity} bytes of a buffer, starting at {@code offset}, and resets it. */
    public Reply wrap(final MutableDirectBuffer buffer, final int offset, final int capacity) {
        this.buffer = buffer;
        this.offset = offset;
        this.capacity = capacity;
        return reset();
    }

    /** Resets the reply to status {@link ApplyStatus#OK} and length 0. */
    public Reply reset() {
        status = ApplyStatus.OK;
        length = 0;
        hasOverflowed = false;
        neededLength = 0;
        return this;
    }

    /** Returns the status: an {@link ApplyStatus} code or one that the machine defines. */
    public int status() {
        return status;
    }

    /** Sets the status, an {@link ApplyStatus} code or one that the machine defines, and keeps the bytes written so far. */
    public void status(final int status) {
        this.status = status;
    }

    /** Sets the status and discards the bytes written so far. */
    public void only(final int status) {
        this.status = status;
        this.length = 0;
        hasOverflowed = false;
        neededLength = 0;
    }

    /**
     * Fails with {@link ApplyStatus#REPLY_TOO_LONG}, and notes the capacity with which the query would succeed.
     *
     * @hidden
     */
    public void tooLong(final int neededCapacity) {
        only(ApplyStatus.REPLY_TOO_LONG);
        neededLength = neededCapacity;
    }

    /**
     * Returns the argument of {@link #tooLong}, or 0 after any other outcome.
     *
     * @hidden
     */
    public int neededLength() {
        return neededLength;
    }

    /** Returns the buffer that holds the reply. */
    public MutableDirectBuffer buffer() {
        return buffer;
    }

    /** Returns the offset of the reply's first byte in {@link #buffer()}. */
    public int offset() {
        return offset;
    }

    /** Returns the maximum length of the reply in bytes. */
    public int capacity() {
        return capacity;
    }

    /** Returns the number of bytes written. */
    public int length() {
        return length;
    }

    /** Returns the number of bytes that can still be appended. */
    public int remaining() {
        return capacity - length;
    }

    /** Returns true if an append has failed for lack of space since the last {@link #reset}, {@link #only} or {@link #length(int)}. */
    public boolean hasOverflowed() {
        return hasOverflowed;
    }

    /** Returns the offset in {@link #buffer()} at which the next byte will be written. */
    public int limit() {
        return offset + length;
    }

    /**
     * Sets the length of the reply and clears the overflow flag. Call this after writing directly to {@link #buffer()}.
     *
     * @throws IllegalArgumentException if the length is negative or exceeds the capacity.
     */
    public void length(final int length) {
        if (length < 0 || length > capacity) {
            throw new IllegalArgumentException("reply of " + length + " bytes, capacity " + capacity);
        }
        this.length = length;
        hasOverflowed = false;
    }

    /** Appends a range of bytes. If they do not fit, writes nothing and returns false. */
    public boolean append(final DirectBuffer source, final int sourceOffset, final int bytes) {
        if (bytes > remaining()) {
            hasOverflowed = true;
            return false;
        }
        buffer.putBytes(limit(), source, sourceOffset, bytes);
        length += bytes;
        return true;
    }

    /** Appends a little-endian 64-bit integer. If it does not fit, writes nothing and returns false. */
    public boolean appendLong(final long value) {
        if (remaining() < Long.BYTES) {
            hasOverflowed = true;
            return false;
        }
        buffer.putLong(limit(), value, LITTLE_ENDIAN);
        length += Long.BYTES;
        return true;
    }

    /** Appends a little-endian 32-bit integer. If it does not fit, writes nothing and returns false. */
    public boolean appendInt(final int value) {
        if (remaining() < Integer.BYTES) {
            hasOverflowed = true;
            return false;
        }
        buffer.putInt(limit(), value, LITTLE_ENDIAN);
        length += Integer.BYTES;
        return true;
    }

    /** Appends the low eight bits of {@code value}. If the reply is full, writes nothing and returns false. */
    public boolean appendByte(final int value) {
        if (remaining() == 0) {
            hasOverflowed = true;
            return false;
        }
        buffer.putByte(limit(), (byte) value);
        length++;
        return true;
    }
}
