package io.cairn.wal.io.disk;

import io.cairn.wal.io.StorageIo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The volumes on which a process has open stores. While there are several, no log may store into a shared mapping or fault one in for writing. On a
 * stuck volume such a store waits without reaching a safepoint, and such a fault holds a lock of the address space. Either stops the whole JVM,
 * whereas a write stops only its thread. Stores on one volume would be stuck together anyway. Thread-safe, and no I/O happens under the lock.
 */
public final class OpenVolumes {
    private static final OpenVolumes PROCESS = new OpenVolumes();

    private final Map<Object, Integer> storeCounts = new HashMap<>();
    private volatile boolean areSeveral;

    /** Returns the volumes of this process for real files. Any other disk shares nothing. */
    public static OpenVolumes of(final StorageIo io) {
        return io.isSystem() ? PROCESS : new OpenVolumes();
    }

    public boolean areSeveral() {
        return areSeveral;
    }

    /** Counts a store in an existing directory until the result is closed, which must happen once. */
    public AutoCloseable enter(final StorageIo io, final Path dir) {
        final Object volume = io.isSystem() ? deviceOf(dir) : dir;
        count(volume, 1);
        return () -> count(volume, -1);
    }

    private synchronized void count(final Object volume, final int change) {
        final int count = storeCounts.getOrDefault(volume, 0) + change;
        if (count == 0) {
            storeCounts.remove(volume);
        } else {
            storeCounts.put(volume, count);
        }
        areSeveral = storeCounts.size() > 1;
    }

    /** A directory whose device is unknown counts as a volume of its own. */
    private static Object deviceOf(final Path dir) {
        try {
            return dir.getFileSystem().supportedFileAttributeViews().contains("unix") ? Files.getAttribute(dir, "unix:dev") : Files.getFileStore(dir);
        } catch (final IOException unknown) {
            return dir;
        }
    }
}
