package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.platform.MountEntry;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The file {@code cairn.mounts} in the log's directory, which tells a start that the snapshots or the data directory are on a volume that is not
 * mounted. The node would otherwise replay a complete log, write a snapshot below the mount point, and delete that log. It is a {@link CheckedLine}
 * with three fields, separated by tabs, for each directory that is on another {@link Mount} than the log:
 *
 * <pre>
 * cairn-mounts 1 DIRECTORY MOUNT_POINT ROOT ... crc=xxxxxxxx
 * </pre>
 *
 * <p>Crash safety: it is written after the {@link OwnerFile}s, and before the first snapshot of a run. Without it, only this check is lost.
 */
record MountsFile(StorageIo io, Path dir, Path wal, Path snapshots) {
    private static final String NAME = "cairn.mounts";
    private static final int FIELDS = 3;

    /** Throws if a directory has none of the store's files, and the mount where the last start found it is detached. It changes nothing. */
    void check() {
        final String text = io.isSystem() ? line().read() : null;
        final String[] fields = text == null ? new String[0] : text.split("\t");
        for (int i = 0; i + FIELDS <= fields.length; i += FIELDS) {
            final Path place = RecordedPath.parse(fields[i]);
            final Mount last = new Mount(fields[i + 1], fields[i + 2], "");
            final boolean isUsed = io.isSameFile(place, dir) || io.isSameFile(place, snapshots);
            if (isUsed && !hasFiles(place) && Mount.of(place).isLeftByDetaching(last)) {
                throw new EngineException(place + ": has no files of this store, and was last on a volume mounted at " + last.point() +
                    ": mount its disk; if it is permanently lost, move aside " + wal.resolve(NAME));
            }
        }
    }

    private boolean hasFiles(final Path place) {
        return io.exists(place.resolve(OwnerFile.NAME)) || io.exists(place.resolve(MachineIdentity.FILE_NAME)) ||
            !new SnapshotVerifier(io).names(place).isEmpty();
    }

    /** Returns the text for the present mounts, which is empty if all directories are on one. */
    String describe() {
        if (!io.isSystem()) {
            return "";
        }
        final List<MountEntry> table = Mount.table();
        final Mount ofLog = Mount.of(wal, table);
        final List<String> fields = new ArrayList<>();
        for (final Path place : List.of(dir, snapshots)) {
            final Mount mount = Mount.of(place, table);
            if (!mount.isInPlaceOf(ofLog)) {
                fields.addAll(List.of(RecordedPath.textOf(place.toAbsolutePath().normalize()), mount.point(), mount.root()));
            }
        }
        return String.join("\t", fields);
    }

    /** Durably stores a result of {@link #describe}, unless the file says the same already. */
    void write(final String text) {
        if (text.isEmpty()) {
            if (io.isSystem()) {
                line().delete();
            }
        } else if (!text.equals(line().read())) {
            line().write(text);
        }
    }

    private CheckedLine line() {
        return new CheckedLine(io, wal, NAME, "cairn-mounts ");
    }
}
