package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * The file {@code machine} in a data directory. It names the state machine that the log belongs to, so that no other state machine ever applies it.
 * Snapshots record the name too, but this file also covers the time before the first snapshot. It is a {@link CheckedLine}:
 *
 * <pre>
 * cairn-machine 1 NAME crc=xxxxxxxx
 * </pre>
 *
 * <p>Crash safety: a temporary file is written, fsynced and renamed, and the directory is fsynced, before the first entry is appended. A crash before
 * the rename leaves a directory without entries, and the next start writes the file. If the file is lost, the next state machine to open the
 * directory claims it. The file only guards against mistakes and holds no data.
 */
public final class MachineIdentity {
    /** The file's name. The file exists once the first start has completed, so its presence also proves that a log was created. */
    public static final String FILE_NAME = "machine";

    private static final String TITLE = "cairn-machine ";

    private MachineIdentity() {
    }

    /**
     * Returns the name of the state machine that a data directory belongs to, or null if none is recorded yet.
     *
     * @throws EngineException if the file is damaged or has a newer format version.
     */
    public static String nameOf(final StorageIo storageIo, final Path dir) {
        final CheckedLine line = new CheckedLine(storageIo, dir, FILE_NAME, TITLE);
        final String name = line.read();
        if (name == null && line.exists()) {
            throw new EngineException(
                dir.resolve(FILE_NAME) + ": damaged, it does not say which state machine the directory belongs to: restore it, or delete it if you" +
                    " are sure which it is");
        }
        return name;
    }

    /** Like {@link #nameOf}, but returns null if the file is damaged or unreadable. */
    public static String nameIfIntact(final StorageIo storageIo, final Path dir) {
        try {
            return new CheckedLine(storageIo, dir, FILE_NAME, TITLE).read();
        } catch (final StorageException unreadable) {
            return null;
        }
    }

    /** Throws if the directory belongs to a different state machine. A directory without the file is accepted. */
    static void check(final StorageIo storageIo, final Path dir, final String name) {
        final String found = nameOf(storageIo, dir);
        if (found != null && !found.equals(name)) {
            throw new EngineException(
                "the directory " + dir + " belongs to the state machine '" + found + "', this node runs '" + name +
                    "': run the machine that made it, or choose another directory");
        }
    }

    /** Like {@link #claim}, but links the file of another directory if it has that name, which needs no fsync of the file. */
    public static void share(final StorageIo storageIo, final Path source, final Path dir, final String name) {
        if (name.equals(nameIfIntact(storageIo, source))) {
            try {
                storageIo.link(source.resolve(FILE_NAME), dir.resolve(FILE_NAME));
                storageIo.forceDirectory(dir);
                return;
            } catch (final StorageException unlinkable) {
                // The file is written instead.
            }
        }
        claim(storageIo, dir, name);
    }

    /** Records the state machine's name, unless the directory already has one. */
    public static void claim(final StorageIo storageIo, final Path dir, final String name) {
        final CheckedLine line = new CheckedLine(storageIo, dir, FILE_NAME, TITLE);
        if (!line.exists()) {
            line.write(name);
        }
    }
}
