package io.cairn.snapshot;

import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.directory.HeldSpace;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.MutableDirectBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * The source files of a {@link SnapshotCopy}. They are opened together, so that they stay readable if a running node deletes them. A deleted file
 * keeps its disk space while it is open, and the node's writers come first:
 * <ol>
 * <li>Each snapshot's files are closed as soon as they are copied, oldest first, which is the order in which the node cleans them.</li>
 * <li>Once a deleted file is open on a volume with little free space, the rest of the copy is {@linkplain #isUrgent urgent}.</li>
 * <li>If the node asks for the space, all files are closed, and the copy starts over from a newer snapshot. A node that does not know of the copy
 * cannot ask, so that happens once the deleted files take more than the free space.</li>
 * </ol>
 *
 * <p>The copy's thread owns this object. The node may {@linkplain #revoke revoke} it from another thread.
 */
final class OpenChain implements AutoCloseable {
    private static final long CHECK_BYTES = 1 << 20;

    private final SnapshotContext context;
    private final StorageIo io;
    private final Path dir;
    private final SnapshotCopy.Holds holds;
    private final Consumer<String> onSuspect;
    /** Guards the use of the open files. The node never waits for it, because a read may wait for the disk. */
    private final ReentrantLock lock = new ReentrantLock();
    /** The snapshots whose files are open, by name. Guarded by {@link #lock}. */
    private final Map<String, Element> elements = new LinkedHashMap<>();
    private volatile boolean isRevoked;
    private long uncheckedBytes;
    private volatile boolean isUrgent;

    OpenChain(final SnapshotContext context, final SnapshotCopy.Holds holds, final Consumer<String> onSuspect) {
        this.onSuspect = onSuspect;
        this.context = context;
        io = context.storageIo();
        dir = context.dir();
        this.holds = holds;
    }

    /** @throws VanishedException if the source has deleted one of the snapshots. */
    void open(final List<SnapshotManifest> chain) {
        lock.lock();
        try {
            isRevoked = false;
            for (final SnapshotManifest manifest : chain) {
                final Element element =
                    new Element(manifest, new ArrayList<>(), holds.hold(manifest.name(), manifest.lengthBytes(), this::revoke));
                elements.put(manifest.name(), element);
                manifest.files().forEach(file -> element.files.add(open(manifest, file)));
            }
        } finally {
            lock.unlock();
        }
    }

    private StorageFile open(final SnapshotManifest manifest, final SnapshotFile file) {
        try {
            return context.origin(manifest.name(), file.name()).openForCopy();
        } catch (final StorageException e) {
            throw explain(manifest, e);
        }
    }

    /** Reads from the file with the given position in the manifest, and returns the number of bytes, which is positive. */
    int read(final SnapshotManifest manifest, final int file, final long position, final MutableDirectBuffer chunk, final int lengthMax) {
        lock.lock();
        try {
            if (isRevoked) {
                throw new VanishedException("it needed their disk space");
            }
            final StorageFile source = elements.get(manifest.name()).files.get(file);
            final int length;
            try {
                length = source.read(position, chunk, 0, lengthMax);
            } catch (final StorageException e) {
                throw explain(manifest, e);
            }
            if (length <= 0) {
                onSuspect.accept(manifest.name());
                throw new SnapshotException(source.path() + ": it ends at " + position + " of " + manifest.files().get(file).lengthBytes() +
                    " bytes");
            }
            return length;
        } finally {
            lock.unlock();
            if (isRevoked) {
                close();
            }
        }
    }

    private RuntimeException explain(final SnapshotManifest manifest, final StorageException failure) {
        if (!io.exists(dir.resolve(manifest.name()))) {
            return new VanishedException(failure.getMessage());
        }
        onSuspect.accept(manifest.name());
        return failure;
    }

    /** Returns true if the copy should ignore its rate limit, and fsync each file only at its end. */
    boolean isUrgent() {
        return isUrgent;
    }

    /** Counts bytes that the copy has read anywhere, and returns {@link #isUrgent()}. */
    boolean onRead(final long readBytes) {
        uncheckedBytes += readBytes;
        if (uncheckedBytes >= CHECK_BYTES) {
            uncheckedBytes = 0;
            try {
                checkSpace();
            } catch (final StorageException unknown) {
                // If the source is really broken, the next read reports it.
            }
        }
        return isUrgent;
    }

    private void checkSpace() {
        final Map<String, Long> openBytes = new HashMap<>();
        lock.lock();
        try {
            elements.forEach((name, element) -> openBytes.put(name, element.manifest.lengthBytes()));
        } finally {
            lock.unlock();
        }
        final HeldSpace space = HeldSpace.measure(io, dir, openBytes);
        if (space.deletedBytes() > 0) {
            isUrgent = true;
        }
        if (space.isNeededByNode() && holds == SnapshotCopy.Holds.NONE) {
            revoke();
        }
    }

    /** Closes all files now, or else when the read in progress ends. */
    private void revoke() {
        isUrgent = true;
        isRevoked = true;
        if (lock.tryLock()) {
            try {
                close();
            } finally {
                lock.unlock();
            }
        }
    }

    /** Closes the files of a snapshot that need not be read any more. */
    void release(final SnapshotManifest manifest) {
        lock.lock();
        try {
            CloseHelper.close(elements.remove(manifest.name()));
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        lock.lock();
        try {
            elements.values().forEach(Element::close);
            elements.clear();
        } finally {
            lock.unlock();
        }
    }

    /** The open files of a snapshot, in manifest order. */
    private record Element(SnapshotManifest manifest, List<StorageFile> files, AutoCloseable hold) implements AutoCloseable {
        @Override
        public void close() {
            CloseHelper.quietCloseAll(files);
            CloseHelper.quietClose(hold);
        }
    }

    /** Thrown if the source deleted a snapshot before it could be copied. */
    static final class VanishedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        VanishedException(final String message) {
            super(message);
        }
    }
}
