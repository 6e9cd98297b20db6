package io.cairn.engine.sim;

import io.cairn.engine.client.WriteBatch;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/** Builds, copies and formats the bytes of simulated commands and replies. */
final class Payloads {
    /** The version number that stands for an absent row. */
    static final int ABSENT = 0;
    private static final int SHOWN_MAX = 60;

    private Payloads() {
    }

    static byte[] copy(final DirectBuffer buffer, final int offset, final int length) {
        final byte[] bytes = new byte[length];
        if (length > 0) {
            buffer.getBytes(offset, bytes);
        }
        return bytes;
    }

    /** Copies a batch to the start of a buffer, and returns its length. */
    static int copy(final WriteBatch batch, final MutableDirectBuffer buffer) {
        buffer.putBytes(0, batch.buffer(), 0, batch.lengthBytes());
        return batch.lengthBytes();
    }

    /** Returns a deterministic value that starts with its version and row number, followed by repeated text or by random bytes. */
    static byte[] value(final int row, final int version, final int length, final boolean isCompressible) {
        final byte[] name = Rows.bytes(version + ":" + row + ";");
        final byte[] value = new byte[length];
        if (!isCompressible) {
            new SplittableRandom((long)version << Integer.SIZE | row).nextBytes(value);
        }
        for (int at = 0; at < (isCompressible ? length : 1); at += name.length) {
            System.arraycopy(name, 0, value, at, Math.min(name.length, length - at));
        }
        return value;
    }

    /** Returns the version of a value built by {@link #value}, or {@link #ABSENT} for null. */
    static int versionOf(final byte[] value) {
        return value == null ? ABSENT : Integer.parseInt(Rows.text(value).split(":", 2)[0]);
    }

    /** Formats the first bytes for a message: as text if all are printable, otherwise in hexadecimal. */
    static String text(final byte[] bytes) {
        if (bytes == null) {
            return "no command";
        }
        for (final byte value : bytes) {
            if (value < ' ' || value > '~') {
                final String hex = HexFormat.of().formatHex(bytes);
                return "0x" + hex.substring(0, Math.min(2 * SHOWN_MAX, hex.length()));
            }
        }
        return "'" + new String(bytes, 0, Math.min(SHOWN_MAX, bytes.length), StandardCharsets.US_ASCII) + "'";
    }

    /** Shortens a long reply to its beginning and a checksum of the whole, so that a run can keep thousands for comparison. */
    static byte[] abbreviate(final byte[] reply) {
        final int keptBytes = 256;
        if (reply.length <= keptBytes) {
            return reply;
        }
        final CRC32C crc = new CRC32C();
        crc.update(reply);
        return ByteBuffer.allocate(keptBytes + Long.BYTES).put(reply, 0, keptBytes).putInt(reply.length).putInt((int)crc.getValue()).array();
    }
}
