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
import java.util.regex.Pattern;

/**
 * An exclusive or shared lock on a file, held until the file is closed or the process ends. Not thread-safe.
 *
 * <p>{@link FileChannel} takes POSIX locks, which a process loses when it closes any descriptor of the file, for example while copying the directory.
 * This class therefore takes an {@linkplain OpenFileLocks open file description lock}. If those are unavailable, it takes a POSIX lock and also
 * writes a {@link HolderRecord}, which every contender checks. Both kinds of lock conflict with the POSIX locks that earlier releases take.
 */
public final class LockFile implements AutoCloseable {
    private static final int TEXT_BYTES_MAX = 8192;
    /**
     * The POSIX lock starts at this offset, past the text, because Windows prevents other processes from reading a locked range. The lock still
     * overlaps any lock on the entire file.
     */
    private static final long LOCK_START_OFFSET = 1 << 20;
    /** A process id padded with spaces, and perhaps a {@link HolderRecord}; or zeros. */
    private static final Pattern HOLDER_TEXT_PATTERN = Pattern.compile("\\x00*|\\d+ {8,}(\nholder [^\n]*\n?)?\\x00*");

    private final FileChannel channel;
    private final int fd;
    private boolean hasOpenFileLock;
    /** The file offset of the holder record, or -1 if this instance has not written one. */
    private long recordPosition = -1;
    private boolean isLockedHere;
    private boolean hasReaders;

    /** Takes ownership of a channel, which must be readable, and also writable for {@link #tryLock}. */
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
     * Tries to take the lock without waiting.
     *
     * @param path the path from which the channel was opened.
     * @param text the new contents of the file, for operators and error messages, or null to write nothing if the lock is held only briefly. A
     *     {@linkplain #isForeignText foreign} file is locked but not changed.
     * @return false if another holder has the lock, in which case the caller must close this instance.
     */
    public boolean tryLock(final Path path, final String text) throws IOException {
        State state = OpenFileLocks.tryLock(fd, false);
        hasOpenFileLock = state == State.FREE;
        if (state == State.UNSUPPORTED) {
            state = tryPosixLock(false, false);
        }
        if (isHeld(state, path)) {
            // Ask only if the kernel refused. Otherwise this instance holds a POSIX lock, which the check would take for another's.
            hasReaders = state == State.LOCKED && !isLocked(path);
            return false;
        }
        if (text != null && !isForeignText(text())) {
            write(text, hasOpenFileLock ? "" : HolderRecord.ofThisProcess(path, fd));
        }
        return true;
    }

    /** Returns true if {@link #tryLock} failed because of shared locks. */
    public boolean hasReaders() {
        return hasReaders;
    }

    /** Tries to take a shared lock without waiting or writing. Returns false if another holder has the exclusive lock. */
    public boolean tryLockShared(final Path path) throws IOException {
        final State state = OpenFileLocks.tryLock(fd, true);
        hasOpenFileLock = state == State.FREE;
        return !isHeld(state == State.UNSUPPORTED ? tryPosixLock(true, false) : state, path);
    }

    /** Returns true if the contents of a lock file are not those that a holder writes, nor what a crash leaves of them. */
    public static boolean isForeignText(final String text) {
        return !HOLDER_TEXT_PATTERN.matcher(text).matches();
    }

    /** Returns true if another holder has the exclusive lock. Without native code, this check briefly takes a shared lock. */
    public boolean isLocked(final Path path) throws IOException {
        final State state = OpenFileLocks.test(fd);
        return isHeld(state == State.UNSUPPORTED ? tryPosixLock(true, true) : state, path);
    }

    private boolean isHeld(final State state, final Path path) throws IOException {
        isLockedHere = state == State.LOCKED_HERE;
        return state != State.FREE || HolderRecord.isHeld(text(), path, fd);
    }

    private State tryPosixLock(final boolean isShared, final boolean isTest) throws IOException {
        try {
            final FileLock lock = channel.tryLock(LOCK_START_OFFSET, Long.MAX_VALUE - LOCK_START_OFFSET, isShared);
            if (lock != null && isTest) {
                lock.release();
            }
            return lock == null ? State.LOCKED : State.FREE;
        } catch (final OverlappingFileLockException ex) {
            return State.LOCKED_HERE;
        }
    }

    /** Returns true if the last attempt found a POSIX lock held by this process, which {@link #close} would release as a side effect. */
    public boolean isLockedByThisProcess() {
        return isLockedHere;
    }

    /** Returns up to the first 8 KiB of the file as text. It is empty if it lies on a bad sector, which must not keep everyone out. */
    public String text() throws IOException {
        final ByteBuffer bytes = ByteBuffer.allocate((int)Math.min(TEXT_BYTES_MAX, channel.size()));
        try {
            channel.read(bytes, 0);
        } catch (final IOException unreadable) {
            return "";
        }
        return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
    }

    /** Replaces the file's contents. It overwrites before it truncates, because on a full disk a freed block may not be available again. */
    private void write(final String text, final String record) {
        final byte[] bytes = (text + record).getBytes(StandardCharsets.UTF_8);
        recordPosition = record.isEmpty() ? -1 : bytes.length - record.length();
        try {
            channel.write(ByteBuffer.wrap(bytes), 0);
            channel.truncate(bytes.length);
        } catch (final IOException ignore) {
            // The lock is valid even if the text cannot be written.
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
            // A leftover record is harmless, because the descriptor that it names is about to be closed.
        }
    }
}
