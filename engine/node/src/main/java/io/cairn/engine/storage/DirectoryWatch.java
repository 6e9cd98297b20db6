package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;

/**
 * Notices that a node's directory was deleted, emptied, moved or replaced. The log is mapped, so writes would go on succeeding, and be lost at the
 * next start. A locked directory stays open, so its inode cannot be reused by a replacement. Thread-safe.
 */
public final class DirectoryWatch {
    private final Path directory;
    private final Path requiredFile;
    /** The device and inode of the directory at the start, or null if the system has none. */
    private final Object key;

    /** @param requiredFile something that exists for as long as the directory is not emptied. */
    public DirectoryWatch(final Path directory, final Path requiredFile) {
        this.directory = directory;
        this.requiredFile = requiredFile;
        key = readKey(null);
    }

    /** Returns the error with which the node must stop, or null if the directory is still there. */
    public EngineException check() {
        return Objects.equals(key, readKey(key)) && !Files.notExists(requiredFile) ? null : new EngineException(
            directory + " was deleted, moved or replaced while the node was running, so it stops; put the directory back, or restore a backup");
    }

    /** Returns null if the directory is missing. Any other error may be transient, and gives {@code otherwise}. */
    private Object readKey(final Object otherwise) {
        try {
            return Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
        } catch (final NoSuchFileException missing) {
            return null;
        } catch (final IOException unknown) {
            return otherwise;
        }
    }
}
