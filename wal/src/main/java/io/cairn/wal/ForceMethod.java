package io.cairn.wal;

/**
 * Selects the system calls that write and fsync the log. All three methods give the same durability guarantee and differ only in cost; see
 * {@code docs/decisions/wal.md}.
 */
public enum ForceMethod {
    /** Stores records through the mapping, and calls {@code msync} on the range from the mark page to the last record. */
    MSYNC_RANGE,

    /** Stores records through the mapping, and calls {@code fdatasync} on the segment. */
    FDATASYNC,

    /**
     * Buffers records, writes them with {@code pwrite} when they are published, and calls {@code fdatasync} on the segment. Reads use the mapping.
     */
    PWRITE_FDATASYNC
}
