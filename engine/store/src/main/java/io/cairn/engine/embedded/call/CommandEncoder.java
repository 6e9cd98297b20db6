package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/**
 * Encodes one command of a store at a time, from the caller's arrays into a reusable buffer. A command beyond the limit is refused with
 * {@code TOO_LARGE} before the buffer grows. Not thread-safe.
 */
public final class CommandEncoder {
    private static final byte[] EMPTY = new byte[0];
    private static final int PRIVATE_BYTES_MIN = 512;
    /** An engine has an encoder for each writing thread, so longer commands use the {@link CommandArrays}. */
    private static final int PRIVATE_BYTES_MAX = 16 << 10;
    /** With the slack that the shared arrays have, a longer command would get one that is too long to be kept. */
    private static final int SHARED_BYTES_MAX = CommandArrays.KEPT_BYTES_MAX / 9 * 8;

    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer key = new UnsafeBuffer(EMPTY);
    private final UnsafeBuffer value = new UnsafeBuffer(EMPTY);
    private final UnsafeBuffer expected = new UnsafeBuffer(EMPTY);
    private final Bytes keyBytes = new Bytes();
    private final Bytes valueBytes = new Bytes();
    private final Bytes expectedBytes = new Bytes();
    private final int bytesMax;
    private byte[] privateArray = new byte[PRIVATE_BYTES_MIN];
    private final UnsafeBuffer buffer = new UnsafeBuffer(privateArray);
    private int length;

    CommandEncoder(final int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns the buffer that holds the last command, from offset 0. It is always the same object. */
    UnsafeBuffer buffer() {
        return buffer;
    }

    int bytesMax() {
        return bytesMax;
    }

    int length() {
        return length;
    }

    public void put(final int tableId, final byte[] keyArray, final byte[] valueArray, final long ttlMs) {
        wrap(keyArray, valueArray);
        length = commands.encodePut(buffer, 0, tableId, key, 0, keyArray.length, value, 0, valueArray.length, ttlMs);
    }

    public void put(final int tableId, final Bytes keyPart, final Bytes valuePart, final long ttlMs) {
        reserve((long)keyPart.length() + valuePart.length());
        length = commands.encodePut(
            buffer, 0, tableId, keyPart.buffer(), keyPart.offset(), keyPart.length(), valuePart.buffer(), valuePart.offset(), valuePart.length(),
            ttlMs);
    }

    public void putIfAbsent(final int tableId, final byte[] keyArray, final byte[] valueArray, final long ttlMs) {
        wrap(keyArray, valueArray);
        length = commands.encodePutIfAbsent(buffer, 0, tableId, key, 0, keyArray.length, value, 0, valueArray.length, ttlMs);
    }

    public void compareAndSet(final int tableId, final byte[] keyArray, final byte[] expectedArray, final byte[] valueArray, final long ttlMs) {
        reserve((long)keyArray.length + expectedArray.length + valueArray.length);
        wrap(keyArray, valueArray);
        expected.wrap(expectedArray);
        length = commands.encodeCompareAndSet(
            buffer, 0, tableId, keyBytes.wrap(key, 0, keyArray.length), expectedBytes.wrap(expected, 0, expectedArray.length),
            valueBytes.wrap(value, 0, valueArray.length), ttlMs);
    }

    public void delete(final int tableId, final byte[] keyArray) {
        wrap(keyArray, EMPTY);
        length = commands.encodeDelete(buffer, 0, tableId, key, 0, keyArray.length);
    }

    public void delete(final int tableId, final Bytes keyPart) {
        reserve(keyPart.length());
        length = commands.encodeDelete(buffer, 0, tableId, keyPart.buffer(), keyPart.offset(), keyPart.length());
    }

    public void deleteRange(final int tableId, final byte[] from, final byte[] to, final int keysMax) {
        wrap(from, to);
        length = commands.encodeDeleteRange(buffer, 0, tableId, key, 0, from.length, value, 0, to.length, keysMax);
    }

    public void increment(final int tableId, final byte[] keyArray, final long delta) {
        wrap(keyArray, EMPTY);
        length = commands.encodeIncrement(buffer, 0, tableId, key, 0, keyArray.length, delta);
    }

    public void createTable(final byte[] name) {
        wrap(name, EMPTY);
        length = commands.encodeCreateTable(buffer, 0, key, 0, name.length);
    }

    public void dropTable(final byte[] name) {
        wrap(name, EMPTY);
        length = commands.encodeDropTable(buffer, 0, key, 0, name.length);
    }

    /** Copies a command that is already encoded, from offset 0. */
    public void copy(final DirectBuffer command, final int commandLength) {
        reserve(commandLength);
        buffer.putBytes(0, command, 0, commandLength);
        length = commandLength;
    }

    private void wrap(final byte[] keyArray, final byte[] valueArray) {
        reserve((long)keyArray.length + valueArray.length);
        key.wrap(keyArray);
        value.wrap(valueArray);
    }

    private void reserve(final long payloadBytes) {
        if (payloadBytes > bytesMax) {
            throw new KeyValueException(ReplyStatus.TOO_LARGE);
        }
        final int needed = KeyValueCommands.lengthBound((int)payloadBytes);
        if (needed <= buffer.capacity()) {
            return;
        }
        if (needed <= PRIVATE_BYTES_MAX) {
            privateArray = new byte[BitUtil.findNextPositivePowerOfTwo(needed)];
            buffer.wrap(privateArray);
        } else {
            buffer.wrap(needed <= SHARED_BYTES_MAX ? CommandArrays.OF_PROCESS.take(needed) : allocateLong(needed));
        }
    }

    private static byte[] allocateLong(final int bytes) {
        final byte[] array = tryAllocate(bytes);
        if (array == null) {
            throw new KeyValueException(
                ReplyStatus.TOO_LARGE, "the heap has no room for a command of " + bytes + " bytes, nothing was done; raise -Xmx, or split it");
        }
        return array;
    }

    /** Returns an array for a long command, or null if the heap has no room for it. */
    public static byte[] tryAllocate(final int bytes) {
        try {
            return new byte[bytes];
        } catch (final OutOfMemoryError ex) {
            return null;
        }
    }

    /** Returns the last command in an array of at least this length, which the encoder does not use again. */
    byte[] takeCommand(final int lengthMin) {
        final byte[] array = buffer.byteArray();
        return array.length > CommandArrays.KEPT_BYTES_MAX ? array : Arrays.copyOf(array, Math.max(length, lengthMin));
    }

    /** Returns the array of a long command for others to use, and lets go of the caller's long arrays. */
    void release() {
        if (buffer.byteArray() != privateArray) {
            final byte[] shared = buffer.byteArray();
            buffer.wrap(privateArray);
            CommandArrays.OF_PROCESS.give(shared);
            key.wrap(EMPTY);
            value.wrap(EMPTY);
            expected.wrap(EMPTY);
        }
    }
}
