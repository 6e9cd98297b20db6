package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A small, human-readable file with a checksum. It holds one line of UTF-8, {@code TITLE VERSION TEXT crc=xxxxxxxx}. The CRC32C covers everything
 * before the space that precedes {@code crc=}. It is replaced atomically, as every {@link SmallFile} is.
 */
public final class CheckedLine {
    private static final int VERSION = 1;
    private static final String CRC = " crc=";
    private static final int LENGTH_MAX = 8192;

    private final SmallFile file;
    private final String title;
    private final int lengthMax;
    private int version;

    /**
     * @param name the file's name within {@code dir}.
     * @param title the first word of the line, including the trailing space.
     */
    public CheckedLine(final StorageIo storageIo, final Path dir, final String name, final String title) {
        this(storageIo, dir, name, title, LENGTH_MAX);
    }

    /** For a text that may be longer than usual, and have several lines. */
    public CheckedLine(final StorageIo storageIo, final Path dir, final String name, final String title, final int lengthMax) {
        this.lengthMax = lengthMax;
        file = new SmallFile(storageIo, dir, name);
        this.title = title;
    }

    /** Returns true if the file exists, even if it is damaged. */
    public boolean exists() {
        return file.exists();
    }

    /**
     * Returns the text of the line, or null if the file is missing or damaged.
     *
     * @throws EngineException if the file has a newer format version.
     */
    public String read() {
        return read(VERSION);
    }

    /** Like {@link #read()}, but accepts format versions up to {@code versionMax}. */
    String read(final int versionMax) {
        final UnsafeBuffer buffer = file.read(lengthMax);
        if (buffer == null) {
            return null;
        }
        final String line = buffer.getStringWithoutLengthUtf8(0, buffer.capacity()).replace("\r\n", "\n").stripTrailing();
        final int crcAt = line.lastIndexOf(CRC);
        version = versionOf(line, crcAt);
        if (version > versionMax) {
            throw file.newerFormatError(version, versionMax);
        }
        final String prefix = title + Math.max(VERSION, version) + " ";
        return crcAt < prefix.length() || !line.startsWith(prefix) || !isChecksumValid(line, crcAt) ? null : line.substring(prefix.length(), crcAt);
    }

    /** Returns the format version of the line last read, or 0 if it was missing or damaged. */
    int version() {
        return version;
    }

    /** Returns the format version of an intact line, or 0 if the line is malformed or fails its checksum. */
    private int versionOf(final String line, final int crcAt) {
        final int end = line.indexOf(' ', title.length());
        if (!line.startsWith(title) || end < 0 || crcAt < end || !isChecksumValid(line, crcAt)) {
            return 0;
        }
        try {
            return Integer.parseInt(line.substring(title.length(), end));
        } catch (final NumberFormatException ex) {
            return 0;
        }
    }

    private static boolean isChecksumValid(final String line, final int crcAt) {
        return line.equals(withChecksum(line.substring(0, crcAt)));
    }

    /** Atomically replaces the file's text. The new file is durable when this method returns. */
    public void write(final String text) {
        write(VERSION, text);
    }

    /** Atomically and durably replaces the file, using the given format version. */
    void write(final int newVersion, final String text) {
        file.write(utf8(withChecksum(title + newVersion + " " + text) + "\n"));
    }

    /** Replaces the text as {@link SmallFile#writeEvenIfFull} does. */
    void writeEvenIfFull(final String text) {
        file.writeEvenIfFull(utf8(withChecksum(title + VERSION + " " + text) + "\n"));
    }

    /** Deletes the file, if it exists, and fsyncs the directory. */
    void delete() {
        file.delete();
    }

    private static String withChecksum(final String text) {
        final UnsafeBuffer bytes = utf8(text);
        return text + CRC + String.format("%08x", Crc32c.compute(bytes, 0, bytes.capacity()));
    }

    private static UnsafeBuffer utf8(final String text) {
        return new UnsafeBuffer(text.getBytes(StandardCharsets.UTF_8));
    }
}
