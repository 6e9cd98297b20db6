package io.cairn.engine.storage;

import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The file {@code clock} in a data directory. It stores the offset between log time and this machine's wall clock, so that a restarted node can
 * compute how long it was down even if the wall clock is wrong by a constant amount.
 *
 * <pre>
 *  0 magic CAIRNCLK | 8 log time minus wall clock, ms, i64 | 16 crc i32 of all preceding bytes
 * </pre>
 *
 * <p>Crash safety: whenever the offset has changed by 250 ms, a temporary file is written, fsynced and renamed, and the directory is fsynced. A crash
 * before the rename leaves the previous offset, with the same effect as setting the wall clock while the node was down. If the file is missing,
 * damaged or of a newer format, the offset is unknown, as it is for directories of older releases.
 */
public final class ClockFile {
    /** The value for an unknown offset between log time and the wall clock. */
    public static final long UNKNOWN = Long.MIN_VALUE;

    static final String FILE_NAME = "clock";
    static final int LENGTH = 20;

    private static final long MAGIC = 0x4B4C_434E_5249_4143L;
    private static final int OFFSET_OFFSET = 8;

    private final SmallFile file;

    public ClockFile(final StorageIo storageIo, final Path dir) {
        file = new SmallFile(storageIo, dir, FILE_NAME);
    }

    /** Returns log time minus wall-clock time in milliseconds, or {@link #UNKNOWN}. */
    public long read() {
        final UnsafeBuffer buffer = file.readChecked(MAGIC, LENGTH);
        return buffer == null ? UNKNOWN : buffer.getLong(OFFSET_OFFSET, LITTLE_ENDIAN);
    }

    /** Atomically and durably stores the offset: log time minus wall-clock time, in milliseconds. */
    public void write(final long offsetMs) {
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[LENGTH]);
        buffer.putLong(OFFSET_OFFSET, offsetMs, LITTLE_ENDIAN);
        file.writeChecked(MAGIC, buffer);
    }
}
