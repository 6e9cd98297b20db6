package io.cairn.snapshot;

import io.cairn.snapshot.directory.SnapshotDirectory;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.collections.MutableLong;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Copies a snapshot, with what it is built on, from one directory to another. The source may belong to a node that runs: nothing is changed there,
 * and retention cannot take away what is being read, because all files are open before the first byte is copied. What the target has already is
 * verified, and copied again only if it is damaged.
 *
 * <p>Crash argument: each snapshot is received as one from another member is ({@link SnapshotInstaller}): every byte is checked against the manifest
 * and forced before it gets its name. What it is built on comes first, so each snapshot in the target is restorable or marked as a part.
 * What a crash left is removed by the next copy.
 *
 * <p>One thread; nobody else writes the target.
 */
public final class SnapshotCopy {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final long FORCE_BYTES = 1 << 20;
    /** A node publishes seldom and removes one snapshot for each, so that a chain that vanishes twice in a row is unlikely already. */
    private static final int ATTEMPTS = 10;
    /** What a target may hold besides snapshots and hidden files: the rest of a backup, and what a new file system has. */
    private static final Set<String> OTHER_NAMES = Set.of(MappedStorageIo.LOCK_FILE_NAME, "backup.info", "backup.info.tmp", "log", "lost+found");

    private final StorageIo sourceIo;
    private final StorageIo io;
    private final Path source;
    private final Path target;
    private Progress progress = (name, copiedBytes, allBytes) -> { };
    private Target owner = incoming -> { };
    private CopyThrottle throttle;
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
        throttle = new CopyThrottle(0, null, target);
    }

    /**
     * Spares the disk and the processor for a node that runs. With a limit, a force of the node's log waits for little: each piece is forced by
     * itself where the target can share its device, and old copies are freed piece by piece.
     *
     * @param bytesPerSecond that are read; 0 for no limit.
     * @return this.
     */
    public SnapshotCopy rateBytesPerSecond(final long bytesPerSecond) {
        return throttle(new CopyThrottle(bytesPerSecond, null, target));
    }

    /**
     * As {@link #rateBytesPerSecond}, with a limit that other work shares.
     *
     * @param value told of every piece.
     * @return this.
     */
    public SnapshotCopy throttle(final CopyThrottle value) {
        throttle = value;
        isGentle = value.isLimited();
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
     * Lets the owner of the target take part.
     *
     * @param value called during {@link #run}.
     * @return this.
     */
    public SnapshotCopy target(final Target value) {
        owner = value;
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

    /** A snapshot and all that it is built on, the oldest first. */
    private List<SnapshotManifest> chain(final String name) {
        final SnapshotCatalog catalog = new SnapshotCatalog();
        final CatalogReader reader = new CatalogReader(new SnapshotContext().dir(source).storageIo(sourceIo), catalog);
        reader.readAll();
        final SnapshotManifest top = name == null ? catalog.newest() : catalog.get(name);
        if (top != null && catalog.chain(top) == null) {
            throw new SnapshotException(source + ": " + name + " is only a part of newer snapshots: name one of those");
        }
        if (top == null) {
            throw new SnapshotException(source + ": " + (name == null ? "there is no snapshot yet, take one first" : "there is no snapshot " + name) +
                (reader.findings().isEmpty() ? "" : " that can be read: " + reader.findings().get(0)));
        }
        final List<SnapshotManifest> manifests = new ArrayList<>(catalog.chain(top));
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
            if (!SnapshotNames.isSnapshot(suffix < 0 ? name : name.substring(0, suffix)) && suffix != 0 && !OTHER_NAMES.contains(name)) {
                throw new SnapshotException(target + ": it holds " + name + ", which is not a snapshot; name another directory");
            }
        }
        final SnapshotContext context = new SnapshotContext().dir(target).storageIo(io).clusterId(top.clusterId()).machineName(top.machineName())
            .machineVersion(top.machineVersion()).retain(Math.max(2, retain)).sliceBytes(CHUNK_BYTES)
            .forceBytes(isGentle && sourceIo.getClass() == io.getClass() ? CHUNK_BYTES : FORCE_BYTES);
        try (GradualRemoval removal = new GradualRemoval(io, target);
            SnapshotStore store = new SnapshotStore(context.removal(isGentle ? removal : null).conclude())) {
            store.installPace(throttle);
            checkHistory(store.newest().orElse(top), top);
            final List<SnapshotManifest> incoming = chain.stream().map(Source::manifest).toList();
            owner.prepare(incoming);
            setAsideUnreadable(store);
            final Set<String> intact = new HashSet<>();
            final SnapshotManifest held = intactCopyOf(top, store, intact);
            long copiedBytes = 0;
            for (final Source element : held == null ? chain : List.<Source>of()) {
                if (!store.contains(element.manifest) || !verify(element.manifest, store, intact)) {
                    copy(element, store.install(element.manifest, top.index(), element.manifest == top));
                    copiedBytes += element.manifest.lengthBytes();
                }
            }
            // These leases last as long as the store.
            store.list().stream().filter(owner::isProtected).forEach(store::lease);
            while (retain > 0 && store.doWork(System.nanoTime()) > 0) {
                throttle.checkInterrupt();
            }
            removal.finish();
            return new Result(held == null ? top : held, copiedBytes);
        }
    }

    /** Frees the names of snapshots whose manifest is damaged or whose base is gone. */
    private void setAsideUnreadable(final SnapshotStore store) {
        final SnapshotDirectory directory = new SnapshotDirectory(io, io::delete, target);
        for (final SnapshotFinding finding : store.findings()) {
            final String error = directory.contains(finding.snapshot()) ? directory.setAside(finding.snapshot()) : null;
            if (error != null) {
                throw new SnapshotException(target + ": " + finding + "; " + error);
            }
            owner.onDamaged(finding.toString());
        }
    }

    /** The target's newest snapshot if it has the same state, as a compacted chain or another member's snapshot does, and is intact; else null. */
    private SnapshotManifest intactCopyOf(final SnapshotManifest top, final SnapshotStore store, final Set<String> intact) {
        while (store.newest().isPresent() && store.newestIndex() == top.index()) {
            final SnapshotCatalog catalog = new SnapshotCatalog();
            store.listWithParts().forEach(catalog::add);
            if (catalog.chain(catalog.newest()).stream().allMatch(element -> verify(element, store, intact))) {
                return catalog.newest();
            }
        }
        return null;
    }

    /** Reads every byte. What fails is read once more by the store, which sets it aside with all that is built on it. */
    private boolean verify(final SnapshotManifest manifest, final SnapshotStore store, final Set<String> intact) {
        final MutableLong readBytes = new MutableLong();
        final ReadPace pace = bytes -> {
            progress.onVerified(manifest.name(), Math.min(readBytes.addAndGet(bytes), manifest.lengthBytes()), manifest.lengthBytes());
            throttle.onRead(bytes);
        };
        if (!intact.contains(manifest.name()) && !new SnapshotVerifier(io, pace).verify(target, manifest.name()).isEmpty()) {
            throttle.checkInterrupt();
            final List<SnapshotFinding> findings = store.verify(manifest);
            if (!findings.isEmpty()) {
                owner.onDamaged(findings.get(0).toString());
                return false;
            }
        }
        intact.add(manifest.name());
        return true;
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
        final ByteBuffer memory = NativeMemory.allocate(CHUNK_BYTES);
        final UnsafeBuffer chunk = new UnsafeBuffer(memory);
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
                    throttle.onRead(length);
                }
            }
            installer.complete();
        } finally {
            NativeMemory.release(memory);
        }
    }

    /** The owner of a target directory, which may keep more there than snapshots. */
    public interface Target {
        /**
         * Called when the source's files are open and no snapshot of the target has been changed. Throws to refuse the copy.
         *
         * @param incoming the snapshot to be copied, last, and what it is built on.
         */
        void prepare(List<SnapshotManifest> incoming);

        /**
         * Exempts snapshots from retention.
         *
         * @param manifest of a snapshot in the target.
         * @return whether it must be kept.
         */
        default boolean isProtected(final SnapshotManifest manifest) {
            return false;
        }

        /**
         * A damaged snapshot of the target was set aside.
         *
         * @param what was found.
         */
        default void onDamaged(final String what) {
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

        /**
         * Another piece of a snapshot that the target already has was verified.
         *
         * @param name          of the snapshot.
         * @param verifiedBytes of it so far.
         * @param allBytes      of it.
         */
        default void onVerified(final String name, final long verifiedBytes, final long allBytes) {
        }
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
