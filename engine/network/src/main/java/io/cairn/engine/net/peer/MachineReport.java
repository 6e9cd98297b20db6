package io.cairn.engine.net.peer;

import io.cairn.engine.divergence.RangeHash;
import io.cairn.engine.divergence.RangeHashes;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The part of a {@link Hello} that describes the sender's state machine. It is encoded after the endpoint:
 *
 * <pre>
 *   version i32 | name length u8 | name (ASCII) | count u8 | count x RangeHash
 * </pre>
 *
 * <p>Instances are reused, so receivers must not retain them. Not thread-safe.
 */
public final class MachineReport {
    private static final int NAME_LENGTH_MAX = 64;
    /** The number of hashes per report. Hellos are sent four times as often as hashes are produced, so a few lost Hellos lose no hash. */
    private static final int HASHES_MAX = 3;
    private static final int NAME_LENGTH_OFFSET = Integer.BYTES;
    private static final int NAME_OFFSET = NAME_LENGTH_OFFSET + 1;

    /** The state machine's name, or empty if there is no report. */
    public String name = "";
    /** The newest state machine version that the sender's code implements. */
    public int version;
    /** The sender's most recent effect hashes. Empty for the built-in key-value state machine. */
    public final RangeHashes hashes = new RangeHashes(HASHES_MAX);

    public void set(final MachineReport other) {
        name = other.name;
        version = other.version;
        hashes.set(other.hashes);
    }

    /** Encodes the report and returns its length in bytes. A report without a name is not written, and has length 0. */
    public int encode(final MutableDirectBuffer buffer, final int offset) {
        if (name.isEmpty()) {
            return 0;
        }
        buffer.putInt(offset, version, LITTLE_ENDIAN);
        buffer.putByte(offset + NAME_LENGTH_OFFSET, (byte)name.length());
        int length = NAME_OFFSET + buffer.putStringWithoutLengthAscii(offset + NAME_OFFSET, name);
        buffer.putByte(offset + length++, (byte)hashes.size());
        for (int position = 0; position < hashes.size(); position++) {
            hashes.get(position).encode(buffer, offset + length);
            length += RangeHash.LENGTH;
        }
        return length;
    }

    /**
     * Decodes a report from the remaining {@code length} bytes of a Hello. Invalid bytes yield an empty report. Allocates only if the name has
     * changed.
     *
     * @return the length of the report: 0 if the bytes are too few for one, and all of them if they are invalid.
     */
    public int decode(final DirectBuffer buffer, final int offset, final int length) {
        hashes.clear();
        final int nameLength = length < NAME_OFFSET ? 0 : buffer.getByte(offset + NAME_LENGTH_OFFSET);
        if (nameLength <= 0 || nameLength > NAME_LENGTH_MAX || length <= NAME_OFFSET + nameLength ||
            !readName(buffer, offset + NAME_OFFSET, nameLength)) {
            name = "";
            version = 0;
            return length < NAME_OFFSET ? 0 : length;
        }
        version = Math.max(0, buffer.getInt(offset, LITTLE_ENDIAN));
        final int countAt = NAME_OFFSET + nameLength;
        final int count = Math.min(buffer.getByte(offset + countAt) & 0xFF, (length - countAt - 1) / RangeHash.LENGTH);
        for (int position = 0; position < count; position++) {
            hashes.add().decode(buffer, offset + countAt + 1 + position * RangeHash.LENGTH);
        }
        return countAt + 1 + count * RangeHash.LENGTH;
    }

    /** Reads the state machine's name. Returns false if it is not printable ASCII. */
    private boolean readName(final DirectBuffer buffer, final int offset, final int length) {
        boolean isSame = name.length() == length;
        for (int i = 0; i < length; i++) {
            final byte character = buffer.getByte(offset + i);
            if (character <= ' ' || character > '~') {
                return false;
            }
            isSame = isSame && name.charAt(i) == character;
        }
        if (!isSame) {
            name = buffer.getStringWithoutLengthAscii(offset, length);
        }
        return true;
    }
}
