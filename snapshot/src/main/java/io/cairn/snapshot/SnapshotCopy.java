package io.cairn.snapshot;

import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Copies a snapshot, with what it is built on, from one directory to another. The source may belong to a node that runs: nothing is changed there,
 * and retention cannot take away what is being read, because all files are open before the first byte is copied. What the target has already is not
 * copied again, so a copy of an increment costs no more than the increment.
 *
 * <p>Crash argument: each snapshot is received as one from another member is ({@link SnapshotInstaller}): every byte is checked against the manifest
 * and forced before it gets its name. What it is built on comes first, so whatever is in the target under a name of a snapshot can be restored.
 * What a crash left is removed by the next copy.
 *
 * <p>One thread; nobody else writes the target.
 */
public final class SnapshotCopy {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final long FORCE_BYTES = 1 << 20;
    /** A node publishes seldom and removes one snapshot for each, so that a chain that vanishes twice in a row is unlikely already. */
    private static final int ATTEMPTS = 10;

    private final StorageIo sourceIo;
    private final StorageIo io;
    private final Path source;
    private final Path target;
    private Progress progress = (name, copiedBytes, allBytes) -> { };
    private RateLimit rate = new RateLimit(0);
    private boolean isGentle;
    private int retain;

    /**
     * Nothing happens yet.
     *
     * @param io     where both are.
     * @param source snapshot directory of a node, or a target of before.
     * @param target made if it is missing.
     */
    public SnapshotCopy(final StorageIo io, final Path source, final Path target) {
        this(io, source, io, target);
    }

    /**
     * From one file system to another.
     *
     * @param sourceIo where the source is; it is only read.
     * @param source   snapshot directory of a node, or a target of before.
     * @param io       where the target is.
     * @param target   made if it is missing.
     */
    public SnapshotCopy(final StorageIo sourceIo, final Path source, final StorageIo io, final Path target) {
        this.sourceIo = sourceIo;
        this.io = io;
        this.source = source;
        this.target = target;
    }

    /**
     * Spares the disk and the processor for a node that runs. With a limit, a force of the node's log waits for little: each piece is forced by
     * itself where the target can share its device, and old copies are freed piece by piece.
     *
     * @param bytesPerSecond that are read; 0 for no limit.
     * @return this.
     */
    public SnapshotCopy rateBytesPerSecond(final long bytesPerSecond) {
        rate = new RateLimit(bytesPerSecond);
        isGentle = bytesPerSecond > 0;
        return this;
    }

    /**
     * Removes older snapshots from the target once the copy is there.
     *
     * @param count of states to keep, at least 2; 0 to keep all. What the kept ones are built on stays with them.
     * @return this.
     */
    public SnapshotCopy retain(final int count) {
        retain = count;
        return this;
    }

    /**
     * Somebody watches.
     *
     * @param value told of every piece.
     * @return this.
     */
    public SnapshotCopy progress(final Progress value) {
        progress = value;
        return this;
    }

    /**
     * Copies.
     *
     * @param name of the snapshot; null for the newest.
     * @return what the target has now, and how much of it had to be copied.
     * @throws SnapshotException if there is no such snapshot, it is damaged, or the target belongs to another node.
     * @throws StorageException  if the disk refuses; the target is as whole as it was before.
     */
    public Result run(final String name) {
        for (int i = 1; ; i++) {
            final List<Source> chain = new ArrayList<>();
            try {
                final SnapshotManifest top = open(name, chain);
                return copy(top, chain);
            } catch (final VanishedException e) {
                if (i == ATTEMPTS) {
                    throw new SnapshotException(source + ": its snapshots are removed faster than they can be opened: " + e.getMessage(), e);
                }
            } finally {
                CloseHelper.quietCloseAll(chain);
            }
        }
    }

    /**
     * Looks for a snapshot in the source, and changes nothing.
     *
     * @param name of the snapshot; null for the newest.
     * @return what {@link #run} would copy now.
     * @throws SnapshotException if there is none.
     */
    public SnapshotManifest find(final String name) {
        final List<SnapshotManifest> chain = chain(name);
        return chain.get(chain.size() - 1);
    }

    /** A snapshot and all that it is built on, a full one first. */
    private List<SnapshotManifest> chain(final String name) {
        final SnapshotCatalog catalog = new SnapshotCatalog();
        final CatalogReader reader = new CatalogReader(new SnapshotContext().dir(source).storageIo(sourceIo), catalog);
        new SnapshotVerifier(sourceIo).names(source).forEach(reader::read);
        reader.removeBroken();
        final SnapshotManifest top = name == null ? catalog.newest() : catalog.get(name);
        if (top == null) {
            throw new SnapshotException(source + ": " + (name == null ? "there is no snapshot yet, take one first" : "there is no snapshot " + name) +
                (reader.findings().isEmpty() ? "" : " that can be read: " + reader.findings().get(0)));
        }
        final List<SnapshotManifest> manifests = catalog.chain(top);
        Collections.reverse(manifests);
        return manifests;
    }

    private SnapshotManifest open(final String name, final List<Source> chain) {
        final List<SnapshotManifest> manifests = chain(name);
        for (final SnapshotManifest manifest : manifests) {
            final Source opened = new Source(manifest, new ArrayList<>());
            chain.add(opened);
            for (final SnapshotFile file : manifest.files()) {
                try {
                    opened.files.add(sourceIo.open(source.resolve(manifest.name()).resolve(file.name()), OpenMode.READ));
                } catch (final StorageException e) {
                    if (e.kind() == StorageException.Kind.NOT_FOUND && !sourceIo.exists(source.resolve(manifest.name()))) {
                        throw new VanishedException(e);
                    }
                    throw e;
                }
            }
        }
        return manifests.get(manifests.size() - 1);
    }

    private Result copy(final SnapshotManifest top, final List<Source> chain) {
        for (final String name : io.list(target)) {
            final int suffix = name.indexOf('.');
            if (!SnapshotNames.isSnapshot(suffix < 0 ? name : name.substring(0, suffix)) && !name.equals(MappedStorageIo.LOCK_FILE_NAME)) {
                throw new SnapshotException(target + ": it holds " + name + ", which is no snapshot; name another directory");
            }
        }
        final SnapshotContext context = new SnapshotContext().dir(target).storageIo(io).clusterId(top.clusterId()).machineName(top.machineName())
            .machineVersion(top.machineVersion()).retain(Math.max(2, retain)).mergeChainLength(0).sliceBytes(CHUNK_BYTES)
            .forceBytes(isGentle && sourceIo == io ? CHUNK_BYTES : FORCE_BYTES);
        try (GradualRemoval removal = new GradualRemoval(io, target);
            SnapshotStore store = new SnapshotStore(context.removal(isGentle ? removal : null).conclude())) {
            store.installPace(this::pace);
            final SnapshotManifest newest = store.newest().orElse(top);
            checkHistory(newest, top);
            long copiedBytes = 0;
            // A chain that was merged meanwhile is another snapshot of the same state.
            final boolean isThere = store.contains(top) || newest != top && newest.index() == top.index();
            for (final Source element : isThere ? List.<Source>of() : chain) {
                if (!store.contains(element.manifest)) {
                    copy(element, store.install(element.manifest, top.index()));
                    copiedBytes += element.manifest.lengthBytes();
                }
            }
            while (retain > 0 && store.doWork(System.nanoTime()) > 0) {
                checkInterrupt();
            }
            removal.finish();
            return new Result(store.contains(top) ? top : newest, copiedBytes);
        }
    }

    private void checkHistory(final SnapshotManifest newest, final SnapshotManifest top) {
        if (newest.clusterId() != top.clusterId() || !newest.machineName().equals(top.machineName())) {
            throw new SnapshotException(target + " holds snapshots of another node: name another directory");
        }
        if (newest.index() > top.index() || newest.index() == top.index() && newest.walChain() != top.walChain()) {
            throw new SnapshotException(target + " holds a snapshot of entry " + newest.index() + ", and the one to be copied ends at entry " +
                top.index() + ": they are of different histories, or an older one was named; name another directory");
        }
    }

    private void copy(final Source element, final SnapshotInstaller installer) {
        final SnapshotManifest manifest = element.manifest;
        final UnsafeBuffer chunk = new UnsafeBuffer(ByteBuffer.allocateDirect(CHUNK_BYTES));
        long copied = 0;
        try (installer) {
            for (int i = 0; i < element.files.size(); i++) {
                final SnapshotFile file = manifest.files().get(i);
                for (long position = 0; position < file.lengthBytes(); ) {
                    final int length = element.files.get(i).read(position, chunk, 0, (int)Math.min(CHUNK_BYTES, file.lengthBytes() - position));
                    if (length <= 0) {
                        throw new SnapshotException(
                            element.files.get(i).path() + ": it ends at " + position + " of " + file.lengthBytes() + " bytes");
                    }
                    installer.onChunk(file.name(), position, chunk, 0, length);
                    position += length;
                    copied += length;
                    progress.onCopied(manifest.name(), copied, manifest.lengthBytes());
                    pace(length);
                }
            }
            installer.complete();
        }
    }

    private void pace(final long bytes) {
        rate.spent(bytes, System.nanoTime());
        for (long nowNs = System.nanoTime(); !rate.allows(nowNs); nowNs = System.nanoTime()) {
            checkInterrupt();
            LockSupport.parkNanos(rate.nextNs() - nowNs);
        }
    }

    private void checkInterrupt() {
        if (Thread.currentThread().isInterrupted()) {
            throw new SnapshotException("the copy to " + target + " was interrupted; what is there is whole, copy again for the rest");
        }
    }

    /** Told of what is done. */
    @FunctionalInterface
    public interface Progress {
        /**
         * Another piece was copied.
         *
         * @param name        of the snapshot it is of.
         * @param copiedBytes of that snapshot so far.
         * @param allBytes    of that snapshot.
         */
        void onCopied(String name, long copiedBytes, long allBytes);
    }

    /**
     * What a copy came to.
     *
     * @param manifest    of the snapshot in the target: the one asked for, or one of the same state that was there.
     * @param copiedBytes 0 where all was there.
     */
    public record Result(SnapshotManifest manifest, long copiedBytes) {
    }

    /** The files of a snapshot, in the order of its manifest. */
    private record Source(SnapshotManifest manifest, List<StorageFile> files) implements AutoCloseable {
        @Override
        public void close() {
            files.forEach(StorageFile::close);
        }
    }

    /** Retention was faster. */
    private static final class VanishedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        VanishedException(final StorageException cause) {
            super(cause.getMessage(), cause);
        }
    }
}
