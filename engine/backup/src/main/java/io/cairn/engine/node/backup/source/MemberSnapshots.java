package io.cairn.engine.node.backup.source;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.versions.Version;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.File;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The client side of a {@link BackupSession}. It presents a remote member's snapshot directory as a read-only file system, and reads the member's
 * log. Not thread-safe.
 */
public final class MemberSnapshots implements StorageIo, AutoCloseable {
    /** The path of the member's snapshot directory within this file system. */
    public static final Path ROOT = Path.of("snapshots");

    /** The member itself records which files it has opened for this reader. */
    public static final SnapshotCopy.Holds HOLDS = (snapshot, bytes, revoke) -> () -> { };

    private static final int PAUSES_PER_POLL = 20;
    /** A copy reads files in pieces of this length. Shorter reads are not sequential. */
    private static final int PIECE_BYTES = 256 << 10;
    private static final int PIECES_AHEAD = 8;
    /** Asking for the free space drains the reads in flight, so the answer is used until this share of it, or this much, has been read. */
    private static final int SPACE_SHARE = 64;
    private static final long SPACE_INTERVAL_BYTES_MAX = 32 << 20;

    private final ExpandableArrayBuffer batch = new ExpandableArrayBuffer();
    private final Version member;
    private long batchNumber;
    private long spaceBytes;
    private long readSinceSpaceBytes;

    /** @param member the session with the remote member; closed together with this object. */
    public MemberSnapshots(final Version member) {
        this.member = member;
    }

    /**
     * Asks the member to take a snapshot of its current state, waits for it, and returns its name.
     *
     * @param pause called repeatedly while waiting.
     */
    public String takeSnapshot(final Runnable pause) {
        Version.Answer answer = request(SnapshotFiles.TAKE, 0, 0, ROOT);
        while (answer.status() == SnapshotFiles.PENDING) {
            for (int i = 0; i < PAUSES_PER_POLL; i++) {
                pause.run();
            }
            answer = request(SnapshotFiles.TAKE, 0, 0, ROOT);
        }
        return SnapshotFiles.text(answer.body());
    }

    /** Returns the log index that the member confirmed when the session opened, which the backup must include. */
    public long index() {
        return member.index();
    }

    /** Returns the member's log time. */
    public long logTimeMs() {
        return requestLong(BackupSession.CLOCK);
    }

    /** Returns a committed index that covers every write acknowledged so far, or an empty value if the member cannot confirm one now. */
    public OptionalLong confirm() {
        return queryLong(BackupSession.CONFIRM);
    }

    /** Returns the id of the member's history. */
    public long historyId() {
        return requestLong(BackupSession.HISTORY);
    }

    /** Tells the member that a snapshot seems damaged. */
    public void suspect(final String snapshot) {
        try {
            member.query(SnapshotFiles.encode(BackupSession.SUSPECT, 0, 0, snapshot));
        } catch (final EngineException | KeyValueException unreachable) {
            // The backup's own result must not be replaced by this failure.
        }
    }

    private long requestLong(final byte operation) {
        return request(operation, 0, 0, ROOT).body().getLong(0, ByteOrder.LITTLE_ENDIAN);
    }

    private OptionalLong queryLong(final byte operation) {
        final Version.Answer answer = member.query(SnapshotFiles.encode(operation, 0, 0, ""));
        return answer.status() == SnapshotFiles.OK ? OptionalLong.of(answer.body().getLong(0, ByteOrder.LITTLE_ENDIAN)) : OptionalLong.empty();
    }

    /** Reads a batch of entries from the member's log, with the contract of {@code LogSource.read}. */
    public DirectBuffer readLog(final long fromIndex, final long toIndex) {
        final int count = (int)Math.min(Integer.MAX_VALUE, toIndex - fromIndex + 1);
        final Path number = ROOT.resolve(Long.toString(++batchNumber));
        final long size = request(BackupSession.LOAD_LOG, fromIndex, count, number).body().getLong(0, ByteOrder.LITTLE_ENDIAN);
        int length = 0;
        while (length < size) {
            final DirectBuffer piece = checked(readAhead(BackupSession.READ_LOG, length, PIECE_BYTES, size, number)).body();
            batch.putBytes(length, piece, 0, piece.capacity());
            length += piece.capacity();
        }
        return new UnsafeBuffer(batch.byteArray(), 0, length);
    }

    private Version.Answer request(final byte operation, final long position, final int length, final Path path) {
        return checked(query(operation, position, length, path));
    }

    private static Version.Answer checked(final Version.Answer answer) {
        if (answer.status() == SnapshotFiles.FAILED) {
            throw new MemberException("the member: " + SnapshotFiles.text(answer.body()));
        }
        return answer;
    }

    private Version.Answer query(final byte operation, final long position, final int length, final Path path) {
        return member.query(encode(operation, position, length, path));
    }

    /** Reads a piece of a file or batch of {@code size} bytes, and asks for the next pieces too. */
    private Version.Answer readAhead(final byte operation, final long position, final int length, final long size, final Path path) {
        final List<byte[]> following = new ArrayList<>();
        for (long at = position + length; at + length <= size && following.size() < PIECES_AHEAD; at += length) {
            following.add(encode(operation, at, length, path));
        }
        return member.query(encode(operation, position, length, path), following);
    }

    private static byte[] encode(final byte operation, final long position, final int length, final Path path) {
        // Always send forward slashes, because the member may run on another operating system.
        return SnapshotFiles.encode(operation, position, length, ROOT.relativize(path).toString().replace(File.separatorChar, '/'));
    }

    @Override
    public boolean exists(final Path path) {
        return request(SnapshotFiles.EXISTS, 0, 0, path).status() == SnapshotFiles.OK;
    }

    @Override
    public List<String> list(final Path dir) {
        final Version.Answer answer = request(SnapshotFiles.LIST, 0, 0, dir);
        final String names = answer.status() == SnapshotFiles.OK ? SnapshotFiles.text(answer.body()) : "";
        return names.isEmpty() ? List.of() : List.of(names.split("\n"));
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        if (mode != OpenMode.READ) {
            throw readOnly();
        }
        final Version.Answer answer = request(SnapshotFiles.OPEN, 0, 0, path);
        if (answer.status() == SnapshotFiles.NOT_FOUND) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, path, "the member has no such file");
        }
        return new MemberFile(path, answer.body().getLong(0, ByteOrder.LITTLE_ENDIAN));
    }

    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("the snapshots of a member in another process can only be read");
    }

    @Override
    public void createDirectories(final Path dir) {
        throw readOnly();
    }

    @Override
    public void rename(final Path from, final Path to) {
        throw readOnly();
    }

    @Override
    public void delete(final Path path) {
        throw readOnly();
    }

    @Override
    public void link(final Path existing, final Path link) {
        throw readOnly();
    }

    @Override
    public void forceDirectory(final Path dir) {
        throw readOnly();
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        throw readOnly();
    }

    @Override
    public String lockHolder(final Path dir) {
        throw readOnly();
    }

    @Override
    public String bootId() {
        throw readOnly();
    }

    /** A member that fails to measure its space counts as having enough. */
    @Override
    public long usableSpaceBytes(final Path dir) {
        if (readSinceSpaceBytes == 0 || readSinceSpaceBytes >= Math.min(SPACE_INTERVAL_BYTES_MAX, spaceBytes / SPACE_SHARE)) {
            spaceBytes = queryLong(SnapshotFiles.SPACE).orElse(Long.MAX_VALUE);
            readSinceSpaceBytes = 0;
        }
        return spaceBytes;
    }

    @Override
    public void close() {
        member.close();
    }

    /** Thrown if the member fails a request, for example because it is shutting down. Another member may succeed. */
    public static final class MemberException extends EngineException {
        private static final long serialVersionUID = 1L;

        MemberException(final String message) {
            super(message);
        }
    }

    /** A remote snapshot file, which the member keeps open until it is closed here or the session ends. */
    private final class MemberFile implements StorageFile {
        private final Path path;
        private final long size;

        MemberFile(final Path path, final long size) {
            this.path = path;
            this.size = size;
        }

        @Override
        public Path path() {
            return path;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
            final Version.Answer answer = length == PIECE_BYTES ? readAhead(SnapshotFiles.READ, position, length, size, path) :
                query(SnapshotFiles.READ, position, length, path);
            readSinceSpaceBytes += length;
            final DirectBuffer bytes = answer.body();
            if (answer.status() != SnapshotFiles.OK) {
                throw new StorageException(StorageException.Kind.IO, path, "the member: " + SnapshotFiles.text(bytes));
            }
            dst.putBytes(offset, bytes, 0, bytes.capacity());
            return bytes.capacity() == 0 && length > 0 ? -1 : bytes.capacity();
        }

        @Override
        public void truncate(final long sizeBytes) {
            throw readOnly();
        }

        @Override
        public void write(final long position, final DirectBuffer src, final int offset, final int length) {
            throw readOnly();
        }

        @Override
        public void force() {
            throw readOnly();
        }

        @Override
        public void allocate(final long lengthBytes) {
            throw readOnly();
        }

        @Override
        public MappedRegion map(final long position, final int lengthBytes, final boolean writable) {
            throw readOnly();
        }

        @Override
        public void close() {
            // The member closes a manifest by itself.
            if (!path.endsWith(SnapshotManifest.FILE_NAME)) {
                query(SnapshotFiles.CLOSE, 0, 0, path);
            }
        }
    }
}
