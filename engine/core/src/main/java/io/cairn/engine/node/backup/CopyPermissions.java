package io.cairn.engine.node.backup;

import io.cairn.engine.storage.MachineIdentity;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.platform.UnixPermissions;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Keeps a new copy from being readable by users who cannot read its source. It restricts the copy's top directory before any data is written, which
 * covers every file below it. It does nothing on a file system without Unix modes.
 *
 * <p>A backup that comes over the network is for its owner alone. Later runs leave the permissions as the owner has set them.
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

    /** For a source whose permissions are not known. */
    public static final CopyPermissions OWNER_ONLY = new CopyPermissions(OWNER, null);

    /** Returns what a store or a backup allows, judged by its directories, their parents, and one of the files that Cairn has created there. */
    public static CopyPermissions of(final StorageIo io, final Path home, final Path snapshots) {
        try {
            final UnixPermissions ofHome = io.unixPermissions(home);
            if (ofHome == null) {
                return OWNER_ONLY;
            }
            int allowed = ofHome.mode() & io.unixPermissions(snapshots).mode();
            for (final Path file : List.of(home.resolve(MachineIdentity.FILE_NAME), home.resolve(BackupInfo.FILE_NAME))) {
                final int readers = io.exists(file) ? io.unixPermissions(file).mode() & READ : READ;
                allowed &= readers | readers >> 1 | readers >> 2;
            }
            for (Path parent = io.realPath(home).getParent(); parent != null; parent = parent.getParent()) {
                final UnixPermissions ofParent = io.unixPermissions(parent);
                if ((ofParent.mode() & OTHERS & ENTER) == 0) {
                    final boolean admitsGroup = (ofParent.mode() & GROUP & ENTER) != 0 && ofParent.groupId() == ofHome.groupId();
                    allowed &= admitsGroup ? GROUP : 0;
                }
            }
            return new CopyPermissions(allowed | OWNER, ofHome.groupId());
        } catch (final StorageException unknown) {
            return OWNER_ONLY;
        }
    }

    /** Removes the other permissions from a directory. The root of a volume may belong to somebody else, which gives a warning. */
    public void restrict(final StorageIo io, final Path dir, final Consumer<String> onWarning) {
        try {
            final UnixPermissions current = io.unixPermissions(dir);
            if (current == null) {
                return;
            }
            // To the source, the members of a different group are others.
            final int allowed = Integer.valueOf(current.groupId()).equals(group) ? mode : mode & (~GROUP | (mode & OTHERS) << 3);
            if ((current.mode() & ~allowed) != 0) {
                io.setUnixMode(dir, current.mode() & allowed);
            }
        } catch (final StorageException refused) {
            onWarning.accept(dir + ": has wider permissions than the source, and they cannot be changed; restrict them as its owner");
        }
    }
}
