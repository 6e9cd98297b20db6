package io.cairn.wal;

import org.agrona.DirectBuffer;

import java.nio.file.Path;

/**
 * One record, valid or not, as found by {@link WalInspector}.
 *
 * @param file the segment file that holds the record.
 * @param offset the byte offset of the record in the file.
 * @param type one of the record types in {@link io.cairn.wal.layout.RecordDescriptor}.
 * @param timestampMs the entry's log time in milliseconds.
 * @param payloadCrc the stored CRC32C of the payload.
 * @param chain the chain checksum over the log up to and including this entry.
 * @param floorLag the entry's index minus the durable index at the time of the append.
 * @param payloadLength the payload's length in bytes, or 0 if the stored length is invalid.
 * @param payload a view of the payload, valid only during the visitor's call.
 * @param problem null for a valid record. Otherwise it describes the defect, and the other fields are unverified.
 * @hidden
 */
public record RecordSummary(
    Path file,
    long offset,
    int type,
    int flags,
    long index,
    long term,
    long timestampMs,
    int payloadCrc,
    int chain,
    int floorLag,
    int payloadLength,
    DirectBuffer payload,
    String problem) {
    /** Returns true if the record passed all checks. */
    public boolean isGood() {
        return problem == null;
    }
}
