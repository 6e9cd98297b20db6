package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.KeyBytes;
import org.agrona.MutableDirectBuffer;

import java.nio.ByteOrder;

/**
 * Encodes puts for the SOFAJRaft state machine: a correlation number (8 bytes, little-endian), then the key, then the value.
 *
 * <p>Owned by the generator thread.
 */
final class Commands {
    /** Offset of the key within a command. */
    static final int KEY_OFFSET = Long.BYTES;

    private final KeyBytes bytes;
    private long valueVersion;

    Commands(final KeyBytes bytes) {
        this.bytes = bytes;
    }

    /** Returns the encoded length, which is the same for every command. */
    int length() {
        return KEY_OFFSET + bytes.keyBytes() + bytes.valueBytes();
    }

    void encode(final MutableDirectBuffer buffer, final int offset, final int key, final long number) {
        buffer.putLong(offset, number, ByteOrder.LITTLE_ENDIAN);
        buffer.putBytes(offset + KEY_OFFSET, bytes.key(key), 0, bytes.keyBytes());
        buffer.putBytes(offset + KEY_OFFSET + bytes.keyBytes(), bytes.value(key, ++valueVersion), 0, bytes.valueBytes());
    }
}
