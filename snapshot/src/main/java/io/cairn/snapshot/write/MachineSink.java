package io.cairn.snapshot.write;

import io.cairn.fsm.SnapshotSink;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.MachineFileWriter;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.StoredFile;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.DirectoryOwner;
import org.agrona.DirectBuffer;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Receives a state machine's own files for a snapshot. Streamed data is written immediately; adopted files are copied or linked later, a slice at a
 * time. Rejects invalid names and paths. Owned by the {@link MachineWrite} while that runs, and otherwise by the Snapshotter.
 */
public final class MachineSink implements SnapshotSink, AutoCloseable {
    private static final String SCRATCH = "scratch";

    private final StorageIo io;
    private final Path dir;
    private final boolean linkAdopted;
    private final boolean renewsFallback;
    private final MachineFileWriter writer;
    private final List<SnapshotFile> files = new ArrayList<>();
    private final Deque<Adoption> adoptions = new ArrayDeque<>();
    private String current;
    private boolean linked;
    private boolean hasScratchDirectory;
    private BooleanSupplier cancelCheck = () -> false;

    MachineSink(final SnapshotContext context, final Path dir, final MachineFileWriter writer) {
        io = context.storageIo();
        linkAdopted = context.linkAdopted();
        renewsFallback = context.fallback() && !context.fallbackUntilProtected();
        this.dir = dir;
        this.writer = writer;
    }

    @Override
    public void begin(final String name) {
        endFile();
        checkNew(name);
        writer.begin(name);
        current = name;
    }

    @Override
    public void write(final DirectBuffer source, final int offset, final int length) {
        if (isCancelled()) {
            throw new SnapshotException("the snapshot was cancelled: return from writeTo");
        }
        writer.write(source, offset, length);
    }

    @Override
    public String scratchDirectory() {
        final Path scratch = dir.resolve(SCRATCH);
        if (!hasScratchDirectory) {
            io.createDirectories(scratch);
            hasScratchDirectory = true;
        }
        return scratch.toString();
    }

    @Override
    public void adopt(final String scratchPath, final String name) {
        final Path path = offered(scratchPath, name);
        final boolean isMoved = linkAdopted && canMove(path);
        adoptions.add(new Adoption(
            name, isMoved, isMoved ? () -> writer.beginInPlace(path, name) : () -> writer.beginCopy(io.open(path, OpenMode.READ), name)));
    }

    /** A fallback must share no file with the newest snapshot. With links there would never be one, and the log would grow for ever. */
    @Override
    public void adoptImmutable(final String scratchPath, final String name) {
        final Path path = offered(scratchPath, name);
        final boolean isShared = io.hasOtherLinks(path);
        if (isShared && renewsFallback || !canMove(path)) {
            adopt(scratchPath, name);
        } else {
            adoptions.add(new Adoption(name, isShared, () -> writer.beginInPlace(path, name)));
        }
    }

    /** A file that the machine wrote as root is copied, so that the store's owner can read the snapshot. */
    private boolean canMove(final Path path) {
        return !io.isSystem() || !DirectoryOwner.hasWrongOwner(path);
    }

    private Path offered(final String scratchPath, final String name) {
        checkNew(name);
        final Path path = dir.resolve(SCRATCH).resolve(scratchPath).normalize();
        if (!path.startsWith(dir.resolve(SCRATCH)) || !io.exists(path)) {
            throw new SnapshotException("the machine offers " + scratchPath + " for its snapshot, which is not a file of its scratch directory");
        }
        return path;
    }

    /** Queues a file of another snapshot for copying. */
    public void copy(final RepairingFile.Origin original, final String name) {
        adoptions.add(new Adoption(name, false, () -> writer.beginCopy(original.openForCopy(), name)));
    }

    @Override
    public boolean isCancelled() {
        return cancelCheck.getAsBoolean();
    }

    void setCancelCheck(final BooleanSupplier value) {
        cancelCheck = value;
    }

    long bytesWritten() {
        return writer.bytesWritten();
    }

    /** Checks that the copied files have the lengths and checksums listed in the source manifest. */
    public void requireSameFiles(final List<StoredFile> originals) {
        for (int i = 0; i < originals.size(); i++) {
            final StoredFile original = originals.get(i);
            if (i >= files.size() || !files.get(i).stored().equals(original)) {
                throw new SnapshotException("damaged: " + original.name() + " does not have the length and checksum that its manifest says");
            }
        }
    }

    /** Processes the next slice of an adopted file. Returns the bytes processed (at least 1), or -1 if no file is left. */
    public int adoptSlice() {
        if (!writer.isAdopting()) {
            endFile();
            final Adoption next = adoptions.poll();
            if (next == null) {
                return -1;
            }
            next.begin().run();
            linked = next.link();
        }
        final int length = writer.adoptSlice();
        if (length == 0) {
            endFile();
        }
        return Math.max(1, length);
    }

    /** Finishes the last file and the checksum index, deletes the scratch directory, and appends all files to {@code all}. */
    void finish(final List<SnapshotFile> all) {
        endFile();
        if (hasScratchDirectory) {
            DirectoryTree.delete(io, dir.resolve(SCRATCH));
        }
        final StoredFile index = writer.finish();
        if (index != null) {
            all.addAll(files);
            all.add(SnapshotFile.unshared(index));
        }
    }

    @Override
    public void close() {
        writer.close();
    }

    private void endFile() {
        final StoredFile file = writer.end();
        if (file != null) {
            files.add(new SnapshotFile(file.name(), file.lengthBytes(), file.checksum(), linked));
        }
        current = null;
        linked = false;
    }

    private void checkNew(final String name) {
        if (!SnapshotNames.isFileName(name) || name.indexOf('/') >= 0) {
            throw new SnapshotException("the machine names a file '" + name + "' in its snapshot: use letters, digits and . _ -");
        }
        final boolean isWritten = files.stream().map(SnapshotFile::name).anyMatch(MachineFiles.relativePath(name)::equals);
        if (isWritten || name.equals(current) || adoptions.stream().map(Adoption::name).anyMatch(name::equals)) {
            throw new SnapshotException("the machine names the file " + name + " twice in its snapshot");
        }
    }

    private record Adoption(String name, boolean link, Runnable begin) {
    }
}
