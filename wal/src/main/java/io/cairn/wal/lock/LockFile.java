package io.cairn.wal.lock;

import io.cairn.wal.lock.OpenFileLocks.State;
import org.agrona.UnsafeApi;

import java.io.FileDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * An open file that one holder at a time can lock, until it closes it or its process ends.
 * <p>
 * A POSIX lock, which is what {@link FileChannel} takes, is lost when its process closes any descriptor of the file, as a copy of the directory
 * does. So this takes an {@linkplain OpenFileLocks open file description lock}. Where there is none it takes the POSIX lock and also writes a
 * {@link HolderRecord}, which every contender checks. Both kinds exclude the POSIX locks of earlier releases.
 * <p>
 * Owner: one thread at a time.
 */
public final class LockFile implements AutoCloseable {
    private static final int TEXT_BYTES_MAX = 8192;
    /** Windows lets nobody else read a locked range, so the lock leaves out the text. It still overlaps any lock on the whole file. */
    private static final long LOCKED_FROM = 1 << 20;

    private final FileChannel channel;
    private final int fd;
    private boolean hasOpenFileLock;
    /** Where the holder record begins; negative if this wrote none. */
    private long recordPosition = -1;
    private boolean isLockedHere;

    /** @param channel readable; for {@link #tryLock} also writable. It is closed with this. */
    public LockFile(final FileChannel channel) {
        this.channel = channel;
        fd = descriptor(channel);
    }

    private static int descriptor(final FileChannel channel) {
        try {
            if (channel.getClass().getDeclaredField("fd").getType() != FileDescriptor.class ||
                FileDescriptor.class.getDeclaredField("fd").getType() != int.class) {
                return -1;
            }
            final Object descriptor = UnsafeApi.getReference(channel, UnsafeApi.objectFieldOffset(channel.getClass(), "fd"));
            return UnsafeApi.getInt(descriptor, UnsafeApi.objectFieldOffset(FileDescriptor.class, "fd"));
        } catch (final NoSuchFieldException | LinkageError inaccessible) {
            return -1;
        }
    }

    /**
     * @param path of this file.
     * @param text replaces the file's contents, for people and error messages; null to write nothing, for a lock that is held only briefly.
     * @return false if another holder has the lock. Close this then.
     */
    public boolean tryLock(final Path path, final String text) throws IOException {
        State state = OpenFileLocks.tryLock(fd);
        hasOpenFileLock = state == State.FREE;
        if (state == State.UNSUPPORTED) {
            state = tryPosixLock(false);
        }
        if (isHeld(state, path)) {
            return false;
        }
        if (text != null) {
            write(text, hasOpenFileLock ? "" : HolderRecord.ofThisProcess(path, fd));
        }
        return true;
    }

    /** @return true if another holder has the lock. Without native code, finding that out takes a shared lock for a moment. */
    public boolean isLocked(final Path path) throws IOException {
        final State state = OpenFileLocks.test(fd);
        return isHeld(state == State.UNSUPPORTED ? tryPosixLock(true) : state, path);
    }

    private boolean isHeld(final State state, final Path path) throws IOException {
        isLockedHere = state == State.LOCKED_HERE;
        return state != State.FREE || HolderRecord.isHeld(text(), path, fd);
    }

    private State tryPosixLock(final boolean isTest) throws IOException {
        try {
            final FileLock lock = channel.tryLock(LOCKED_FROM, Long.MAX_VALUE - LOCKED_FROM, isTest);
            if (lock != null && isTest) {
                lock.release();
            }
            return lock == null ? State.LOCKED : State.FREE;
        } catch (final OverlappingFileLockException ex) {
            return State.LOCKED_HERE;
        }
    }

    /** @return true if the last attempt found a POSIX lock of this process, which {@link #close} would release. */
    public boolean isLockedByThisProcess() {
        return isLockedHere;
    }

    /** @return the start of the file's contents. */
    public String text() throws IOException {
        final ByteBuffer bytes = ByteBuffer.allocate((int)Math.min(TEXT_BYTES_MAX, channel.size()));
        channel.read(bytes, 0);
        return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
    }

    /** Overwrites before it truncates, because a full disk may not give a freed block back. */
    private void write(final String text, final String record) {
        final byte[] bytes = (text + record).getBytes(StandardCharsets.UTF_8);
        recordPosition = record.isEmpty() ? -1 : bytes.length - record.length();
        try {
            channel.write(ByteBuffer.wrap(bytes), 0);
            channel.truncate(bytes.length);
        } catch (final IOException ignore) {
            // The lock holds without the text.
        }
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            if (hasOpenFileLock && channel.isOpen()) {
                OpenFileLocks.unlock(fd);
            } else if (recordPosition >= 0) {
                removeRecord();
            }
        }
    }

    private void removeRecord() {
        try {
            channel.truncate(recordPosition);
        } catch (final IOException ignore) {
            // The record names a descriptor that is about to be closed.
        }
    }
}
