package io.cairn.wal.layout;

import org.agrona.UnsafeApi;

/**
 * The layout of a log record, which is little-endian and 8-byte aligned.
 *
 * <pre>
 *   0        4     6     8               16              24              32         36      40          44         48
 *   +--------+-----+-----+---------------+---------------+---------------+----------+-------+-----------+----------+---------
 *   | length |type |flags|     index     |     term      |   timestamp   |payloadCrc| chain | prevChain | floorLag | payload
 *   +--------+-----+-----+---------------+---------------+---------------+----------+-------+-----------+----------+---------
 * </pre>
 *
 * <p>{@code length} counts the header and payload in bytes, without the zero padding to the next multiple of eight. It is written last, with release
 * semantics.
 *
 * <p>{@code chain} is the CRC32C of the first 36 bytes, seeded with {@code prevChain}. It depends on all earlier headers, is replicated with the
 * entry, and is equal on every replica. On disk it is masked by XOR with CRC32C(segmentId ‖ floorLag). A record can therefore be verified on its own,
 * and a stale record in a recycled segment never verifies.
 *
 * <p>{@code floorLag} is the entry's index minus the durable index at the time of the append, or {@link #DURABLE_LAG_UNKNOWN} if that does not fit.
 *
 * <p>All methods are static, thread-safe and allocation-free.
 */
public final class RecordDescriptor {
    /** The record type of a command for the state machine. */
    public static final int COMMAND = 1;

    /** The record type of the empty entry that a leader appends at the start of its term. */
    public static final int NO_OP = 2;

    /** The record type of a cluster configuration. */
    public static final int CONFIGURATION = 3;

    /** The record type of an empty entry that only advances log time. */
    public static final int TICK = 4;

    /** The record type of an entry that opens, closes or expires a client session. */
    public static final int SESSION = 5;

    /** Length of a record header in bytes. */
    public static final int HEADER_LENGTH = 48;

    /** Records start at offsets that are multiples of this many bytes. */
    public static final int ALIGNMENT = 8;

    /** Offset of the record's length, including its header, an int. */
    public static final int LENGTH_OFFSET = 0;

    /** Offset of the record type, a short. */
    public static final int TYPE_OFFSET = 4;

    /** Offset of the record's type-specific flags, a short. */
    public static final int FLAGS_OFFSET = 6;

    /** Offset of the entry's log index, a long. */
    public static final int INDEX_OFFSET = 8;

    /** Offset of the entry's Raft term, a long. */
    public static final int TERM_OFFSET = 16;

    /** Offset of the entry's timestamp (log time) in milliseconds, a long. */
    public static final int TIMESTAMP_OFFSET = 24;

    /** Offset of the CRC32C of the payload, an int. */
    public static final int PAYLOAD_CRC_OFFSET = 32;

    /** Offset of the chain checksum, an int that is stored masked with the segment id and floorLag. */
    public static final int CHAIN_OFFSET = 36;

    /** Offset of the previous entry's chain checksum, an int. */
    public static final int PREV_CHAIN_OFFSET = 40;

    /** Offset of floorLag, an int: the entry's index minus the durable index at the time of the append. */
    public static final int DURABLE_LAG_OFFSET = 44;

    /** The number of leading header bytes that the chain checksum covers. */
    public static final int CHAINED_LENGTH = 36;

    /** The floorLag value that gives no information about the durable index. */
    public static final int DURABLE_LAG_UNKNOWN = Integer.MAX_VALUE;

    private RecordDescriptor() {
    }

    /** Returns the number of bytes that a record with this payload length occupies, including its header and padding. */
    public static int alignedLength(final int payloadLength) {
        return HEADER_LENGTH + payloadLength + ALIGNMENT - 1 & -ALIGNMENT;
    }

    /** Computes the unmasked chain checksum of the record header at {@code address} from the previous entry's checksum. */
    public static int chain(final int prevChain, final long address) {
        return Crc32c.update(prevChain, address, CHAINED_LENGTH);
    }

    /**
     * Reads the chain checksum stored in a record and removes its mask.
     *
     * @param segmentState the result of {@link Crc32c#stateOf(long)} for the segment id.
     */
    public static int chainAt(final long address, final int segmentState) {
        return UnsafeApi.getInt(address + CHAIN_OFFSET) ^ Crc32c.finish(segmentState, UnsafeApi.getInt(address + DURABLE_LAG_OFFSET));
    }

    /**
     * Returns true if the 48-byte record header at {@code address} matches its checksum, and was therefore written under the given segment id.
     *
     * @param segmentState the result of {@link Crc32c#stateOf(long)} for the segment id.
     */
    public static boolean isHeaderValid(final long address, final int segmentState) {
        final int expected = chain(UnsafeApi.getInt(address + PREV_CHAIN_OFFSET), address);
        return chainAt(address, segmentState) == expected && UnsafeApi.getInt(address + DURABLE_LAG_OFFSET) >= 0;
    }

    /** Returns true if the payload of the record at {@code address} matches its CRC. The caller must have validated the record's length. */
    public static boolean isPayloadValid(final long address) {
        final int length = UnsafeApi.getInt(address) - HEADER_LENGTH;
        return Crc32c.compute(address + HEADER_LENGTH, length) == UnsafeApi.getInt(address + PAYLOAD_CRC_OFFSET);
    }

    /** Returns true if a record length covers at least a header and fits into the {@code available} bytes left in the record area. */
    public static boolean isLengthPossible(final int length, final int available) {
        return length >= HEADER_LENGTH && length <= available;
    }
}
