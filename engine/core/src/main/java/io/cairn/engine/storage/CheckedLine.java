package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A small, human-readable file with a checksum. It holds one line of UTF-8, {@code TITLE VERSION TEXT crc=xxxxxxxx}. The CRC32C covers everything
 * before the space that precedes {@code crc=}.
 *
 * <p>Crash safety: a temporary file is written, fsynced and renamed, and the directory is fsynced. A crash before the rename leaves the previous file
 * unchanged.
 */
public final class CheckedLine {
    private static final int VERSION = 1;
    private static final String CRC = " crc=";
    private static final int LENGTH_MAX = 8192;

    private final StorageIo storageIo;
    private final Path dir;
    private final Path path;
    private final String title;
    private int version;

    /**
     * @param name the file's name within {@code dir}.
     * @param title the first word of the line, including the trailing space.
     */
    public CheckedLine(final StorageIo storageIo, final Path dir, final String name, final String title) {
        this.storageIo = storageIo;
        this.dir = dir;
        this.path = dir.resolve(name);
        this.title = title;
    }

    /** Returns true if the file exists, even if it is damaged. */
    public boolean exists() {
        return storageIo.exists(path);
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
        if (!exists()) {
            return null;
        }
        final UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(LENGTH_MAX, 64));
        final int length;
        try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
            length = Math.max(0, file.read(0, buffer, 0, LENGTH_MAX));
        }
        final String line = buffer.getStringWithoutLengthUtf8(0, length).stripTrailing();
        final int crcAt = line.lastIndexOf(CRC);
        version = versionOf(line, crcAt);
        if (version > versionMax) {
            throw new EngineException(
                path + ": the file has format version " + version + ", this program knows " + versionMax + "; use a newer program");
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
        final Path temporary = dir.resolve(path.getFileName() + ".tmp");
        if (storageIo.exists(temporary)) {
            storageIo.delete(temporary);
        }
        final byte[] bytes = (withChecksum(title + newVersion + " " + text) + "\n").getBytes(StandardCharsets.UTF_8);
        final UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(bytes.length, 64));
        buffer.putBytes(0, bytes);
        try (StorageFile file = storageIo.open(temporary, OpenMode.CREATE_NEW)) {
            file.write(0, buffer, 0, bytes.length);
            file.force();
        }
        storageIo.rename(temporary, path);
        storageIo.forceDirectory(dir);
    }

    /** Deletes the file, if it exists, and fsyncs the directory. */
    void delete() {
        if (exists()) {
            storageIo.delete(path);
            storageIo.forceDirectory(dir);
        }
    }

    private static String withChecksum(final String text) {
        final byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        final UnsafeBuffer buffer = new UnsafeBuffer(BufferUtil.allocateDirectAligned(Math.max(1, bytes.length), 64));
        buffer.putBytes(0, bytes);
        return text + CRC + String.format("%08x", Crc32c.compute(buffer, 0, bytes.length));
    }
}
