package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyCodec;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/** Writes and reads the parts of a tuple for {@link KeyCodec}. No encoded part is a prefix of another, so tuples compare part by part. */
public final class KeyParts {
    /** The length of the terminator of a string or an array. */
    public static final int END_BYTES = 2;

    /** Follows a zero byte to terminate the part. It is less than {@link #ZERO}, so a part sorts before any longer part that starts with it. */
    private static final byte END = 1;
    /** Follows a zero byte to escape it as data. */
    private static final byte ZERO = (byte)0xFF;

    private KeyParts() {
    }

    /** Writes the low {@code lengthBytes} bytes of the value, big-endian. */
    public static void writeNumber(final long value, final int lengthBytes, final ByteArrayOutputStream out) {
        for (int shift = Byte.SIZE * (lengthBytes - 1); shift >= 0; shift -= Byte.SIZE) {
            out.write((int)(value >>> shift));
        }
    }

    /** Returns the length of an array once it is escaped and terminated. */
    public static int lengthOfBytes(final byte[] bytes) {
        int length = bytes.length + END_BYTES;
        for (final byte each : bytes) {
            length += each == 0 ? 1 : 0;
        }
        return length;
    }

    public static void writeBytes(final byte[] bytes, final ByteArrayOutputStream out) {
        final ByteBuffer part = ByteBuffer.allocate(lengthOfBytes(bytes));
        writeBytes(bytes, part);
        out.writeBytes(part.array());
    }

    public static void writeBytes(final byte[] bytes, final ByteBuffer out) {
        for (final byte each : bytes) {
            out.put(each);
            if (each == 0) {
                out.put(ZERO);
            }
        }
        out.put((byte)0).put(END);
    }

    public static boolean readBoolean(final ByteBuffer in) {
        final byte stored = in.get();
        if (stored != 0 && stored != 1) {
            throw codecMismatch(in);
        }
        return stored == 1;
    }

    public static boolean hasZero(final byte[] bytes) {
        for (final byte each : bytes) {
            if (each == 0) {
                return true;
            }
        }
        return false;
    }

    public static byte[] readBytes(final ByteBuffer in) {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        while (true) {
            final byte each = in.get();
            final byte meaning = each == 0 ? in.get() : ZERO;
            if (meaning == END) {
                return bytes.toByteArray();
            }
            if (meaning != ZERO) {
                throw codecMismatch(in);
            }
            bytes.write(each);
        }
    }

    public static IllegalArgumentException codecMismatch(final ByteBuffer key) {
        return new IllegalArgumentException(
            "a stored key of " + key.capacity() + " bytes does not fit this codec: read the table with the codec that wrote it");
    }
}
