package io.cairn.engine.storage;

import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code cairn.owner}, which names the store that a directory belongs to; see {@link StoreDirectories}. It is a {@link CheckedLine} with
 * a tab between its fields:
 *
 * <pre>
 * cairn-owner 1 ID DATA_DIRECTORY DIRECTORY crc=xxxxxxxx
 * </pre>
 *
 * @param dataDirectory where the store's data directory was when the file was written.
 * @param directory where the directory that holds this file was then.
 */
record OwnerFile(long storeId, String dataDirectory, String directory) {
    static final String NAME = "cairn.owner";

    private static final Pattern TEXT = Pattern.compile("(\\p{XDigit}{1,16})\t([^\t]+)\t([^\t]+)");

    /** Returns the file in a directory, or null if it is missing or damaged. */
    static OwnerFile read(final StorageIo io, final Path dir) {
        final String text = line(io, dir).read();
        final Matcher fields = TEXT.matcher(text == null ? "" : text);
        return fields.matches() ? new OwnerFile(Long.parseUnsignedLong(fields.group(1), 16), fields.group(2), fields.group(3)) : null;
    }

    /** Durably replaces the file in a directory, unless it says the same already. */
    void write(final StorageIo io, final Path dir) {
        final String text = Long.toHexString(storeId) + '\t' + dataDirectory + '\t' + directory;
        if (!text.equals(line(io, dir).read())) {
            line(io, dir).write(text);
        }
    }

    private static CheckedLine line(final StorageIo io, final Path dir) {
        return new CheckedLine(io, dir, NAME, "cairn-owner ");
    }
}
