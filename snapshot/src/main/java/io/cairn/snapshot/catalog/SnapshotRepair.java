package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.directory.SnapshotDirectory;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.parity.ParityFile;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks one published snapshot and its parity, a slice at a time, and replaces what is damaged. Not thread-safe.
 * <ol>
 * <li>The parity is checked. If it is bad or missing, a new one is computed from the files.</li>
 * <li>The files are verified against their own checksums, with repairs from the old parity. Damage beyond it ends the work.</li>
 * <li>If nothing needed a repair, the new parity replaces the old. Since the files were verified after it was computed, it preserves no damage.</li>
 * <li>Otherwise each repaired file is replaced by a repaired copy, and the work starts over, which verifies the copies.</li>
 * </ol>
 *
 * <p>Crash safety: no published file is written to, so its hard links and open readers are not affected. A new file is fsynced in a temporary
 * directory, which the next open deletes, and then renamed over the old one. A crash leaves either, and both yield the same bytes.
 */
public final class SnapshotRepair implements AutoCloseable {
    private static final int SLICE_LENGTH = 256 << 10;
    /** A disk that damages each copy is given up on after this many rounds. */
    private static final int ROUNDS_MAX = 3;

    public final SnapshotManifest manifest;

    private final SnapshotContext context;
    private final StorageIo io;
    private final Path dir;
    private final Owner owner;
    private final Findings findings;
    /** The files that this round has needed the parity for. */
    private final Set<String> repaired = new TreeSet<>();
    /** The files that this step has yet to read, and the position in the first, which is {@link #source}. */
    private final Deque<String> pending = new ArrayDeque<>();
    private long position;
    private Runnable step = this::beginRound;
    private Outcome outcome;
    private int round;
    private boolean needsParity;
    private boolean isReadable;
    private ParityFile oldParity;
    private int group;
    private ParityWriter newParity;
    private SnapshotCheck check;
    private StorageFile source;
    private StorageFile copy;
    private ByteBuffer memory;
    private Path temporary;
    private long temporaryBytes;

    /** The state of the snapshot after its repair. */
    public enum Outcome {
        /** The files and the parity are intact now. */
        INTACT,
        /** All data can be read, but a file could not be replaced, usually for lack of space. */
        READABLE,
        /** There is damage beyond the parity. */
        LOST
    }

    /** Paces the repair, limits the disk space that it takes, and learns which files it has replaced. */
    public interface Owner extends ReadPace {
        /** Returns the size of the largest file that may be written now. */
        long availableBytes();

        void onReplaced(String snapshot, String file, long lengthBytes);
    }

    public SnapshotRepair(final SnapshotContext context, final SnapshotManifest manifest, final Owner owner) {
        this.context = context;
        this.manifest = manifest;
        this.owner = owner;
        io = context.storageIo();
        dir = context.dir().resolve(manifest.name());
        findings = new Findings(manifest.name(), context.repairs.andThen(repair -> repaired.add(repair.file())));
    }

    /**
     * Does one slice of work, and returns null if there is more.
     *
     * @throws StorageException if an operation fails in a way that proves no damage. Only {@link #close} may follow.
     */
    public Outcome doWork() {
        step.run();
        return outcome;
    }

    /** Returns true once every byte has been verified, with or without the help of the parity. */
    public boolean isReadable() {
        return isReadable;
    }

    public List<SnapshotFinding> findings() {
        return SnapshotFinding.of(findings);
    }

    /** Returns the disk space that the unfinished file will take, or 0. */
    public long temporaryBytes() {
        return temporaryBytes;
    }

    private void beginRound() {
        round++;
        repaired.clear();
        oldParity = ParityFile.open(io, dir, manifest.name());
        needsParity = oldParity == null || oldParity.manifestChecksum() != ManifestText.checksum(manifest);
        group = 0;
        step = this::checkParity;
    }

    private void checkParity() {
        if (!needsParity && group < oldParity.groupCount()) {
            needsParity = !oldParity.isIntact(group++);
            owner.onRead(oldParity.layout().rowLength());
            return;
        }
        CloseHelper.close(oldParity);
        step = this::beginCheck;
        if (needsParity && beginTemporary(SnapshotParity.bytes(io, manifest))) {
            newParity = new ParityWriter(io, temporary);
            manifest.files().forEach(file -> pending.add(file.name()));
            step = this::computeParity;
        }
    }

    private void computeParity() {
        final String name = pending.element();
        try {
            if (source == null) {
                source = io.open(dir.resolve(name), OpenMode.READ);
            }
            final UnsafeBuffer slice = readSlice(name);
            newParity.of(name).add(position, slice, 0, slice.capacity());
            if (advance(slice.capacity())) {
                newParity.of(name).end(lengthOf(name));
            }
            if (pending.isEmpty()) {
                SnapshotParity.finish(newParity, manifest);
                step = this::beginCheck;
            }
        } catch (final StorageException failure) {
            // The check tells whether a file is damaged.
            discardTemporary();
            step = this::beginCheck;
        }
    }

    private void beginCheck() {
        SnapshotVerifier.readManifest(io, dir, findings);
        check = new SnapshotCheck(io, dir, manifest, findings, owner);
        step = this::checkFiles;
    }

    private void checkFiles() {
        if (findings.isEmpty() && check.checkSlice()) {
            return;
        }
        check.close();
        check = null;
        isReadable = findings.isEmpty();
        if (!findings.isEmpty()) {
            outcome = Outcome.LOST;
        } else if (repaired.isEmpty()) {
            context.repairs.forget(manifest.name());
            if (newParity != null) {
                replace(ParityLayout.FILE_NAME, temporary.resolve(ParityLayout.FILE_NAME));
                needsParity = false;
            }
            outcome = needsParity ? Outcome.READABLE : Outcome.INTACT;
        } else {
            discardTemporary();
            pending.addAll(repaired);
            step = this::beginCopy;
        }
    }

    private void beginCopy() {
        final String name = pending.peek();
        if (name == null) {
            beginRound();
        } else if (round >= ROUNDS_MAX || !beginTemporary(lengthOf(name))) {
            outcome = Outcome.READABLE;
        } else if (name.equals(SnapshotManifest.FILE_NAME)) {
            FileBytes.writeAll(io, temporary.resolve("copy"), ManifestText.render(manifest));
            replace(pending.remove(), temporary.resolve("copy"));
        } else {
            source = context.origin(manifest.name(), name).afterFailure(io.open(dir.resolve(name), OpenMode.READ));
            copy = io.open(temporary.resolve("copy"), OpenMode.CREATE_NEW);
            step = this::copySlice;
        }
    }

    private void copySlice() {
        final String name = pending.element();
        final UnsafeBuffer slice = readSlice(name);
        copy.write(position, slice, 0, slice.capacity());
        final boolean isComplete = advance(slice.capacity());
        if (isComplete || position % context.syncIntervalBytes() < SLICE_LENGTH) {
            copy.force();
        }
        if (isComplete) {
            copy.close();
            replace(name, temporary.resolve("copy"));
            step = this::beginCopy;
        }
    }

    private UnsafeBuffer readSlice(final String name) {
        if (memory == null) {
            memory = NativeMemory.allocate(SLICE_LENGTH);
        }
        final UnsafeBuffer slice = new UnsafeBuffer(memory, 0, (int)Math.min(SLICE_LENGTH, lengthOf(name) - position));
        FileBytes.readFully(source, position, slice, 0, slice.capacity());
        owner.onRead(slice.capacity());
        return slice;
    }

    /** Moves on after a slice, and returns true if that was the last of its file. */
    private boolean advance(final int length) {
        position += length;
        if (position < lengthOf(pending.element())) {
            return false;
        }
        pending.remove();
        closeSource();
        return true;
    }

    private void closeSource() {
        CloseHelper.quietClose(source);
        source = null;
        position = 0;
    }

    private long lengthOf(final String name) {
        return name.equals(SnapshotManifest.FILE_NAME) ? ManifestText.render(manifest).length : manifest.layout().file(name, findings).lengthBytes();
    }

    /** Returns false if a file of this size does not fit. */
    private boolean beginTemporary(final long lengthBytes) {
        if (lengthBytes > owner.availableBytes()) {
            return false;
        }
        if (temporary == null) {
            temporary = new SnapshotDirectory(io, io::delete, context.dir()).createTemporary();
        }
        temporaryBytes = lengthBytes;
        return true;
    }

    private void replace(final String name, final Path replacement) {
        final long lengthBytes = temporaryBytes;
        io.forceDirectory(temporary);
        io.rename(replacement, dir.resolve(name));
        temporaryBytes = 0;
        owner.onReplaced(manifest.name(), name, lengthBytes);
        io.forceDirectory(dir.resolve(name).getParent());
    }

    private void discardTemporary() {
        closeSource();
        pending.clear();
        CloseHelper.quietCloseAll(newParity, copy);
        newParity = null;
        temporaryBytes = 0;
        if (temporary != null) {
            CloseHelper.quietClose(() -> DirectoryTree.delete(io, temporary));
            temporary = null;
        }
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(oldParity, check);
        discardTemporary();
        NativeMemory.release(memory);
    }
}
