package io.cairn.engine.storage;

import io.cairn.wal.LogFormat;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code cairn.serial} in the data directory. It tells the log from an older copy of itself, which continues the same snapshots but lacks
 * acknowledged entries. It is a {@link CheckedLine}:
 *
 * <pre>
 * cairn-serial 1 FINGERPRINT SERIAL crc=xxxxxxxx
 * </pre>
 *
 * <p>Crash safety: each start durably raises the log's serial number, then writes this file, and only then appends. A clean close does the same after
 * its last append. So the file is never ahead of the log, also after a release that ignores it has run, and it is ahead of every earlier copy.
 */
record LogSerial(long fingerprint, long serial) {
    static final String NAME = "cairn.serial";

    /** The serial number is padded to this length, so that the file keeps its length and is overwritten in place. */
    private static final int DIGITS = 10;
    private static final Pattern TEXT = Pattern.compile("(\\p{XDigit}{1,16}) (\\d{1,18})");

    /** Returns the file in a data directory, or null if it is missing or damaged. */
    static LogSerial read(final StorageIo io, final Path dir) {
        final String text = line(io, dir).read();
        final Matcher fields = TEXT.matcher(text == null ? "" : text);
        return fields.matches() ? new LogSerial(Long.parseUnsignedLong(fields.group(1), 16), Long.parseLong(fields.group(2))) : null;
    }

    /**
     * Records the serial number of a log that has just been opened. Returns the step that records it again once the log is closed.
     *
     * @param startIo the file system for the first write. It may leave the directory's fsync to the caller.
     */
    static Runnable recordStart(final StorageIo io, final StorageIo startIo, final Path dir, final Path wal, final WriteAheadLog log) {
        final long fingerprint = LogFormat.fingerprint(io, wal);
        new LogSerial(fingerprint, LogFormat.raiseSerial(log)).write(startIo, dir);
        final String started = line(io, dir).read();
        return () -> {
            try {
                // Another file means that the data directory was emptied or replaced meanwhile.
                if (LogFormat.serialAtClose(log) != 0 && Objects.equals(started, line(io, dir).read())) {
                    new LogSerial(fingerprint, LogFormat.serialAtClose(log)).write(io, dir);
                }
            } catch (final StorageException ignore) {
                // All data is durable, and the file is left as a kill would leave it.
            }
        };
    }

    private void write(final StorageIo io, final Path dir) {
        final String digits = Long.toString(serial);
        line(io, dir).writeEvenIfFull(Long.toHexString(fingerprint) + ' ' + "0".repeat(Math.max(0, DIGITS - digits.length())) + digits);
    }

    private static CheckedLine line(final StorageIo io, final Path dir) {
        return new CheckedLine(io, dir, NAME, "cairn-serial ");
    }
}
