package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.CloseHelper;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the files of published snapshots that another program has deleted. No read notices that, because the state keeps its page files open. A page
 * file is copied from that open file, without a pause, and a manifest is written from memory. A snapshot that lacks anything else is damaged, and the
 * store's owner takes a full one of the state. Runs on the store's thread, except for {@link #isAny}.
 *
 * <p>The volume and {@code disk.max} must have room for the copies, or for the full snapshot. A close waits for this work as long as it advances, and
 * throws if a single node cannot save its state.
 *
 * <p>Crash safety: the new file is fsynced in a temporary directory and then renamed, so a crash leaves it missing or whole.
 */
final class MissingFiles {
    private final SnapshotContext context;
    private final StorageIo io;
    private final SnapshotInventory inventory;
    private final SnapshotUpkeep maintenance;
    private final CachedArenas cached;
    /** The snapshots whose files could not be replaced, and that wait to be set aside. */
    private final Set<String> lost = new HashSet<>();

    MissingFiles(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotUpkeep maintenance, final CachedArenas cached) {
        this.context = context;
        this.inventory = inventory;
        this.maintenance = maintenance;
        this.cached = cached;
        io = context.storageIo();
    }

    boolean isAny() {
        return inventory.published().stream().anyMatch(manifest -> !missingOf(manifest).isEmpty());
    }

    private List<String> missingOf(final SnapshotManifest manifest) {
        return Stream.concat(manifest.files().stream().map(SnapshotFile::name), Stream.of(SnapshotManifest.FILE_NAME))
            .filter(file -> !inventory.directory.mayContain(manifest.name() + '/' + file)).toList();
    }

    /** See {@link SnapshotDamage#replaceMissingFiles}. */
    boolean replace(final boolean maySetAside) {
        final List<SnapshotFinding> found = new ArrayList<>();
        for (final SnapshotManifest manifest : inventory.published()) {
            final List<String> missing = missingOf(manifest);
            final boolean isWhole = missing.isEmpty() || (!lost.contains(manifest.name()) && tryReplace(manifest, missing));
            if (!isWhole) {
                found.add(new SnapshotFinding(manifest.name(), missing.get(0), 0, -1, "another program has deleted it"));
                inventory.createdMsMin = Math.max(inventory.createdMsMin, manifest.createdMs() + 1);
            }
        }
        final List<String> names = found.stream().map(SnapshotFinding::snapshot).toList();
        if (!maySetAside && !found.isEmpty()) {
            if (lost.addAll(names)) {
                inventory.reportError(found.get(0) + "; keep the node running until it has written a full snapshot");
            }
            return false;
        }
        lost.clear();
        if (!found.isEmpty()) {
            maintenance.cancelRewrite();
            inventory.rejectAndQuarantine(names, found);
            inventory.report(found.get(0));
        }
        return true;
    }

    private boolean tryReplace(final SnapshotManifest manifest, final List<String> missing) {
        final StorageFile pages = cached.pageFileOf(manifest.name());
        final Set<String> available = pages == null ? Set.of(SnapshotManifest.FILE_NAME) : Set.of(SnapshotManifest.FILE_NAME, PageFile.FILE_NAME);
        if (!available.containsAll(missing)) {
            return false;
        }
        try {
            maintenance.scrub.interrupt();
            missing.forEach(file -> replace(manifest, file, pages));
            return true;
        } catch (final StorageException failure) {
            inventory.reportError("a deleted file of the snapshot " + manifest.name() + " cannot be written again: " + failure.getMessage());
            return false;
        }
    }

    private void replace(final SnapshotManifest manifest, final String file, final StorageFile pages) {
        final Path dir = context.dir().resolve(manifest.name());
        final Path temporary = inventory.directory.createTemporary();
        maintenance.scrub.onRepair.accept(new SnapshotFinding(manifest.name(), file, 0, -1, "another program has deleted it"));
        try {
            if (file.equals(PageFile.FILE_NAME)) {
                copy(pages, temporary.resolve(file));
            } else {
                FileBytes.writeAll(io, temporary.resolve(file), ManifestText.render(manifest));
            }
            io.forceDirectory(temporary);
            io.rename(temporary.resolve(file), dir.resolve(file));
            io.forceDirectory(dir);
            maintenance.scrub.onReplaced(manifest.name(), file, 0);
        } finally {
            CloseHelper.quietClose(() -> DirectoryTree.delete(io, temporary));
        }
    }

    /** Only the volume's free space limits the copy, because the deleted file is freed right after it. */
    private void copy(final StorageFile source, final Path target) {
        final long lengthBytes = source.size();
        if (io.usableSpaceBytes(context.dir()) < lengthBytes) {
            throw new StorageException(StorageException.Kind.NO_SPACE, context.dir(), lengthBytes + " bytes do not fit: make room");
        }
        final ByteBuffer slice = NativeMemory.allocate(context.sliceBytes());
        try (StorageFile copy = io.open(target, OpenMode.CREATE_NEW)) {
            for (long position = 0; position < lengthBytes; position += slice.limit()) {
                if (source.read(position, slice.clear()) <= 0) {
                    throw new StorageException(StorageException.Kind.DAMAGED, source.path(), "the file is truncated");
                }
                copy.write(position, slice.flip());
                maintenance.writtenBytes += slice.limit();
                if ((position + slice.limit()) % context.syncIntervalBytes() < slice.limit()) {
                    copy.force();
                }
            }
            copy.force();
        } finally {
            NativeMemory.release(slice);
        }
    }
}
