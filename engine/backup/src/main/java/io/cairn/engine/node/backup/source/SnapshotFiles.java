package io.cairn.engine.node.backup.source;

import io.cairn.engine.versions.Version;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Serves this member's snapshot directory to a reader in another process. An opened file stays readable even if retention deletes it, unless the
 * member needs its space; a manifest stays open only until the next manifest is opened. Paths outside the directory are rejected, and the only
 * modification that a reader can request is a new snapshot.
 *
 * <p>A query is {@code u8 operation, i64 position, i32 length, path} in little-endian order, with slashes between the path's components.
 */
public final class SnapshotFiles implements Version {
    /** Query that lists the names in a directory, separated by newlines. */
    public static final byte LIST = 1;
    /** Query that checks whether a path exists. */
    public static final byte EXISTS = 2;
    /** Query that opens a file and returns its size as an i64. */
    public static final byte OPEN = 3;
    /** Query that reads bytes from an opened file. */
    public static final byte READ = 4;
    /** Query that starts a snapshot, or polls the one in progress. */
    public static final byte TAKE = 5;
    /** Query that closes an opened file. Operations 6 to 9, 12 and 13 are those of {@link BackupSession}. */
    static final byte CLOSE = 10;
    /** Query that returns the free space of the directory's volume as an i64. */
    static final byte SPACE = 11;

    /** Response status: the query succeeded. */
    public static final int OK = 0;
    /** Response status: the snapshot is still being taken, so the client should repeat the query. */
    public static final int PENDING = 1;
    /** Response status: the file does not exist. */
    public static final int NOT_FOUND = -1;
    /** Response status: the query failed, and the body contains the error message. */
    public static final int FAILED = -2;

    static final int HEADER_LENGTH = 1 + Long.BYTES + Integer.BYTES;
    static final int LENGTH_MAX = 512 << 10;

    /**
     * The maximum number of open files. The longest snapshot chain has 1,000 directories with two files each, plus manifests and the state machine's
     * own files.
     */
    private static final int FILES_MAX = 3_072;
    private static final Pattern PATH = Pattern.compile("|[A-Za-z0-9_-][A-Za-z0-9._-]*(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*");

    private final StorageIo io;
    private final Path directory;
    private final Supplier<CompletableFuture<SnapshotManifest>> snapshots;
    private final SnapshotCopy.Holds holds;
    private final Map<String, OpenFile> open = new HashMap<>();
    private final UnsafeBuffer buffer = new UnsafeBuffer(new byte[LENGTH_MAX]);
    private CompletableFuture<SnapshotManifest> pendingSnapshot;
    private String openManifest = "";

    public SnapshotFiles(
        final StorageIo io, final Path directory, final Supplier<CompletableFuture<SnapshotManifest>> snapshots, final SnapshotCopy.Holds holds) {
        this.holds = holds;
        this.io = io;
        this.directory = directory;
        this.snapshots = snapshots;
    }

    /** Returns 0, because the snapshots in the directory do not share one log index. */
    @Override
    public long index() {
        return 0;
    }

    @Override
    public Answer query(final byte[] query) {
        if (query.length < HEADER_LENGTH) {
            return failed("malformed request");
        }
        final UnsafeBuffer request = new UnsafeBuffer(query);
        final String path = new String(query, HEADER_LENGTH, query.length - HEADER_LENGTH, StandardCharsets.UTF_8);
        if (!PATH.matcher(path).matches()) {
            return failed("'" + path + "' is not a snapshot file");
        }
        try {
            return switch (request.getByte(0)) {
                case LIST -> text(OK, String.join("\n", io.list(directory.resolve(path))));
                case EXISTS -> text(io.exists(directory.resolve(path)) ? OK : NOT_FOUND, "");
                case OPEN -> openFile(path);
                case READ -> read(path, request.getLong(1, ByteOrder.LITTLE_ENDIAN), request.getInt(1 + Long.BYTES, ByteOrder.LITTLE_ENDIAN));
                case TAKE -> takeSnapshot();
                case CLOSE -> close(path);
                case SPACE -> longAnswer(io.usableSpaceBytes(directory));
                default -> failed("this member does not know the request: upgrade it to the client's release");
            };
        } catch (final StorageException ex) {
            return text(ex.kind() == StorageException.Kind.NOT_FOUND ? NOT_FOUND : FAILED, String.valueOf(ex.getMessage()));
        }
    }

    static Answer failed(final String why) {
        return text(FAILED, why);
    }

    private static Answer text(final int status, final String text) {
        return new Answer(status, new UnsafeBuffer(text.getBytes(StandardCharsets.UTF_8)));
    }

    private Answer openFile(final String path) {
        final boolean isManifest = path.endsWith('/' + SnapshotManifest.FILE_NAME);
        if (isManifest) {
            // Keep only one manifest open, because a reader scans the manifests of all snapshots however few it copies.
            close(openManifest);
            openManifest = path;
        }
        if (open.size() == FILES_MAX && !open.containsKey(path)) {
            return failed("a snapshot of more than " + FILES_MAX + " files can only be copied on its own machine");
        }
        return longAnswer(open.computeIfAbsent(path, name -> new OpenFile(name, isManifest ? SnapshotCopy.Holds.NONE : holds)).size);
    }

    static Answer longAnswer(final long value) {
        final UnsafeBuffer body = new UnsafeBuffer(new byte[Long.BYTES]);
        body.putLong(0, value, ByteOrder.LITTLE_ENDIAN);
        return new Answer(OK, body);
    }

    private Answer read(final String path, final long position, final int length) {
        final OpenFile file = open.get(path);
        if (file == null || position < 0 || length < 0) {
            return failed(path + " is not open, or not as long");
        }
        return file.read(position, Math.min(length, LENGTH_MAX));
    }

    private Answer close(final String path) {
        CloseHelper.close(open.remove(path));
        return text(OK, "");
    }

    private Answer takeSnapshot() {
        if (pendingSnapshot == null) {
            pendingSnapshot = snapshots.get();
        }
        if (!pendingSnapshot.isDone()) {
            return text(PENDING, "");
        }
        final CompletableFuture<SnapshotManifest> taken = pendingSnapshot;
        pendingSnapshot = null;
        return taken.handle((manifest, failure) -> failure == null ? text(OK, manifest.name()) : failed(String.valueOf(failure.getMessage()))).join();
    }

    @Override
    public void close() {
        open.values().forEach(OpenFile::close);
        open.clear();
    }

    public static byte[] encode(final byte operation, final long position, final int length, final String path) {
        final byte[] name = path.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(HEADER_LENGTH + name.length).order(ByteOrder.LITTLE_ENDIAN)
            .put(operation).putLong(position).putInt(length).put(name).array();
    }

    /** Decodes the body of a response as UTF-8 text. */
    public static String text(final DirectBuffer body) {
        return body.getStringWithoutLengthUtf8(0, body.capacity());
    }

    /** A file that the member may close from another thread, unless it is being read at that moment. */
    private final class OpenFile implements AutoCloseable {
        private final ReentrantLock lock = new ReentrantLock();
        private final StorageFile file;
        private final long size;
        /** This field and the next are guarded by {@link #lock}. */
        private AutoCloseable hold;
        private boolean isClosed;

        OpenFile(final String path, final SnapshotCopy.Holds registry) {
            file = io.open(directory.resolve(path), OpenMode.READ);
            size = file.size();
            lock.lock();
            try {
                hold = registry.hold(path.split("/")[0], size, this::revoke);
            } finally {
                lock.unlock();
            }
        }

        Answer read(final long position, final int length) {
            lock.lock();
            try {
                return isClosed ? failed("it needed the disk space of " + file.path()) :
                    new Answer(OK, new UnsafeBuffer(buffer, 0, Math.max(0, file.read(position, buffer, 0, length))));
            } finally {
                lock.unlock();
            }
        }

        private void revoke() {
            if (lock.tryLock()) {
                try {
                    close();
                } finally {
                    lock.unlock();
                }
            }
        }

        @Override
        public void close() {
            lock.lock();
            try {
                isClosed = true;
                CloseHelper.quietCloseAll(file, hold);
            } finally {
                lock.unlock();
            }
        }
    }
}
