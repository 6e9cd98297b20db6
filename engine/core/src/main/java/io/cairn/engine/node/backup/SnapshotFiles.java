package io.cairn.engine.node.backup;

import io.cairn.engine.versions.Version;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The snapshots of this member for a reader in another process: names, and bytes of files, which stay readable once they were opened, whatever
 * retention removes; a manifest only until the next one is opened. Nothing outside their directory can be named, and nothing is changed but that a
 * new snapshot is taken on request.
 *
 * <p>A query is {@code u8 operation, i64 position, i32 length, path}, little-endian, with the names of a path between slashes.
 */
public final class SnapshotFiles implements Version {
    /** Names in a directory, an end of line behind each. */
    static final byte LIST = 1;
    /** Whether something is there. */
    static final byte EXISTS = 2;
    /** Opens a file: {@code i64 size}. */
    static final byte OPEN = 3;
    /** Bytes of an open file. */
    static final byte READ = 4;
    /** Takes a snapshot, or says how far it is. */
    static final byte TAKE = 5;

    /** Done. */
    static final int OK = 0;
    /** It is under way: ask again. */
    static final int PENDING = 1;
    /** There is no such file. */
    static final int NOT_FOUND = -1;
    /** The body says why. */
    static final int FAILED = -2;

    static final int HEADER_LENGTH = 1 + Long.BYTES + Integer.BYTES;
    static final int LENGTH_MAX = 512 << 10;

    /** The longest chain has 1,000 directories of two files each, besides the manifests and the files of a machine. */
    private static final int FILES_MAX = 3_072;
    private static final Pattern PATH = Pattern.compile("|[A-Za-z0-9_-][A-Za-z0-9._-]*(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*");

    private final StorageIo io;
    private final Path directory;
    private final Supplier<CompletableFuture<SnapshotManifest>> snapshots;
    private final Map<String, StorageFile> open = new HashMap<>();
    private final UnsafeBuffer buffer = new UnsafeBuffer(new byte[LENGTH_MAX]);
    private CompletableFuture<SnapshotManifest> taking;
    private String openManifest;

    public SnapshotFiles(final StorageIo io, final Path directory, final Supplier<CompletableFuture<SnapshotManifest>> snapshots) {
        this.io = io;
        this.directory = directory;
        this.snapshots = snapshots;
    }

    /** @return 0: they are of many states. */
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
                case TAKE -> take();
                default -> failed("this member does not know the request: it may be of an older version");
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
        if (path.endsWith('/' + SnapshotManifest.FILE_NAME)) {
            // A reader goes through the manifests of all directories, one after the other, however few of them it needs.
            CloseHelper.close(open.remove(openManifest));
            openManifest = path;
        }
        if (open.size() == FILES_MAX && !open.containsKey(path)) {
            return failed("a snapshot of more than " + FILES_MAX + " files can only be copied on its own machine");
        }
        buffer.putLong(0, open.computeIfAbsent(path, name -> io.open(directory.resolve(name), OpenMode.READ)).size(), ByteOrder.LITTLE_ENDIAN);
        return new Answer(OK, new UnsafeBuffer(buffer, 0, Long.BYTES));
    }

    private Answer read(final String path, final long position, final int length) {
        final StorageFile file = open.get(path);
        if (file == null || position < 0 || length < 0) {
            return failed(path + " is not open, or not as long");
        }
        final int count = file.read(position, buffer, 0, Math.min(length, LENGTH_MAX));
        return new Answer(OK, new UnsafeBuffer(buffer, 0, Math.max(0, count)));
    }

    private Answer take() {
        if (taking == null) {
            taking = snapshots.get();
        }
        if (!taking.isDone()) {
            return text(PENDING, "");
        }
        final CompletableFuture<SnapshotManifest> taken = taking;
        taking = null;
        return taken.handle((manifest, failure) -> failure == null ? text(OK, manifest.name()) : failed(String.valueOf(failure.getMessage()))).join();
    }

    @Override
    public void close() {
        open.values().forEach(StorageFile::close);
        open.clear();
    }

    /** @return the bytes of a query. */
    static byte[] encode(final byte operation, final long position, final int length, final String path) {
        final byte[] name = path.getBytes(StandardCharsets.UTF_8);
        final UnsafeBuffer request = new UnsafeBuffer(new byte[HEADER_LENGTH + name.length]);
        request.putByte(0, operation);
        request.putLong(1, position, ByteOrder.LITTLE_ENDIAN);
        request.putInt(1 + Long.BYTES, length, ByteOrder.LITTLE_ENDIAN);
        request.putBytes(HEADER_LENGTH, name);
        return request.byteArray();
    }

    /** @return the text of an answer. */
    static String text(final DirectBuffer body) {
        return body.getStringWithoutLengthUtf8(0, body.capacity());
    }
}
