package io.cairn.engine.node.backup;

import io.cairn.engine.storage.MachineIdentity;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Keeps a new copy from being readable by users who cannot read its source. It restricts the copy's top directory before any data is written, which
 * covers every file below it. It does nothing on a file system without Unix modes.
 *
 * @param mode the permission bits that a copy may have.
 * @param group the id of the group that those bits refer to, or null.
 */
public record CopyPermissions(int mode, Object group) {
    /** The owner's bits, and those that grant no access, such as setgid. */
    private static final int OWNER = 07700;
    private static final int GROUP = 0070;
    private static final int OTHERS = 0007;
    private static final int READ = 0444;
    private static final int ENTER = 0111;
    private static final String MODE = "unix:mode";
    private static final String GID = "unix:gid";

    /** For a source whose permissions are not known. */
    public static final CopyPermissions OWNER_ONLY = new CopyPermissions(OWNER, null);

    /** Returns what a store or a backup allows, judged by its directories, their parents, and one of the files that Cairn has created there. */
    public static CopyPermissions of(final StorageIo io, final Path home, final Path snapshots) {
        if (!(io instanceof MappedStorageIo)) {
            return OWNER_ONLY;
        }
        try {
            int allowed = modeOf(home) & modeOf(snapshots);
            for (final Path file : List.of(home.resolve(MachineIdentity.FILE_NAME), home.resolve(BackupInfo.FILE_NAME))) {
                final int readers = Files.exists(file) ? modeOf(file) & READ : READ;
                allowed &= readers | readers >> 1 | readers >> 2;
            }
            final Object group = Files.getAttribute(home, GID);
            for (Path parent = home.toRealPath().getParent(); parent != null; parent = parent.getParent()) {
                if ((modeOf(parent) & OTHERS & ENTER) == 0) {
                    final boolean admitsGroup = (modeOf(parent) & GROUP & ENTER) != 0 && Files.getAttribute(parent, GID).equals(group);
                    allowed &= admitsGroup ? GROUP : 0;
                }
            }
            return new CopyPermissions(allowed | OWNER, group);
        } catch (final IOException | UnsupportedOperationException unknown) {
            return OWNER_ONLY;
        }
    }

    private static int modeOf(final Path path) throws IOException {
        return (int)Files.getAttribute(path, MODE) & (OWNER | GROUP | OTHERS);
    }

    /** Removes the other permissions from a directory. The root of a volume may belong to somebody else, which gives a warning. */
    public void restrict(final StorageIo io, final Path dir, final Consumer<String> onWarning) {
        if (!(io instanceof MappedStorageIo) || !dir.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            return;
        }
        try {
            // To the source, the members of a different group are others.
            final int allowed = Files.getAttribute(dir, GID).equals(group) ? mode : mode & (~GROUP | (mode & OTHERS) << 3);
            if ((modeOf(dir) & ~allowed) != 0) {
                Files.setAttribute(dir, MODE, modeOf(dir) & allowed);
            }
        } catch (final IOException refused) {
            onWarning.accept(dir + ": has wider permissions than the source, and they cannot be changed; restrict them as its owner");
        }
    }
}
