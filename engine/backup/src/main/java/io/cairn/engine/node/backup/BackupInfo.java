package io.cairn.engine.node.backup;

import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.CheckedLine;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code backup.info}: one checksummed line that describes the last completed backup. It lets a restore detect missing files.
 *
 * @param inheritedIndex entries up to this index belong to earlier histories and are exempt from retention; 0 if there are none.
 * @param index the last entry of that backup, or 0 until a backup has completed.
 * @param currentAtMs the backup holds every write acknowledged before this wall-clock time; 0 if unknown.
 * @param clockOffsetMs log time minus wall-clock time.
 */
public record BackupInfo(long historyId, long inheritedIndex, long index, long term, long currentAtMs, long clockOffsetMs) {
    static final String FILE_NAME = BackupDirectory.INFO_FILE_NAME;

    private static final Pattern TEXT =
        Pattern.compile("history=(\\p{XDigit}+) inherited=(\\d+) index=(\\d+) term=(\\d+) current=(\\d+) clock=(-?\\d+)");

    /** Reads {@code backup.info}, or returns null if the file is missing or damaged. */
    public static BackupInfo read(final StorageIo io, final Path dir) {
        final Matcher fields = TEXT.matcher(Objects.requireNonNullElse(line(io, dir).read(), ""));
        return !fields.matches() ? null : new BackupInfo(
            Long.parseUnsignedLong(fields.group(1), 16), Long.parseLong(fields.group(2)), Long.parseLong(fields.group(3)),
            Long.parseLong(fields.group(4)), Long.parseLong(fields.group(5)), Long.parseLong(fields.group(6)));
    }

    /** Replaces {@code backup.info} atomically. The new file is durable when this method returns. */
    public void write(final StorageIo io, final Path dir) {
        line(io, dir).write("history=" + Long.toHexString(historyId) + " inherited=" + inheritedIndex + " index=" + index + " term=" + term +
            " current=" + currentAtMs + " clock=" + clockOffsetMs);
    }

    private static CheckedLine line(final StorageIo io, final Path dir) {
        return new CheckedLine(io, dir, FILE_NAME, "cairn-backup ");
    }
}
