package io.cairn.wal.io.disk;

import io.cairn.wal.io.system.CLibrary;
import io.cairn.wal.io.system.PosixMemory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file that is kept open after it is unlinked, so that its blocks stay allocated until it is truncated or closed.
 *
 * <p>It may be truncated only if no reader can notice: it has no other hard link, and no process has it open or mapped elsewhere. The kernel confirms
 * the latter by granting a write lease. Not thread-safe.
 */
public final class UnlinkedFile implements AutoCloseable {
    private static final int O_WRONLY_NONBLOCK_CLOEXEC = 0x1 | 0x800 | 0x80000;
    private static final int F_SETSIG = 10;
    private static final int F_SETLEASE = 1024;
    private static final int F_WRLCK = 1;
    private static final int F_UNLCK = 2;
    /** The signal for a broken lease. SIGURG is ignored by default, whereas the default lease signal, SIGIO, would terminate the process. */
    private static final int SIGURG = 23;
    private static final int EAGAIN = 11;
    private static final CLibrary LIBC = PosixMemory.POSIX;

    /** Whether the file is open elsewhere. {@code UNKNOWN} means that the check failed or that the file has other hard links. */
    public enum Sharing {
        NOBODY, READERS, UNKNOWN
    }

    private final int descriptor;
    private long lengthBytes;
    private boolean isKnownUnshared;

    private UnlinkedFile(final int descriptor, final long lengthBytes) {
        this.descriptor = descriptor;
        this.lengthBytes = lengthBytes;
    }

    /** Opens a file that is about to be unlinked. Returns null if it cannot be opened. */
    public static UnlinkedFile openBeforeUnlink(final Path path, final long lengthBytes) {
        try (DirectoryOwner.Pinned file = DirectoryOwner.pinFile(path)) {
            final int descriptor = LIBC == null ? -1 : LIBC.open(file.path(), O_WRONLY_NONBLOCK_CLOEXEC);
            return descriptor < 0 ? null : new UnlinkedFile(descriptor, lengthBytes);
        } catch (final IOException refused) {
            return null;
        }
    }

    /** Checks whether the file is open elsewhere. A result of {@code NOBODY} is cached, because an unlinked file cannot be opened again. */
    public Sharing sharing() {
        if (!isKnownUnshared) {
            final Sharing sharing = probeSharing(0);
            isKnownUnshared = sharing == Sharing.NOBODY;
            return sharing;
        }
        return Sharing.NOBODY;
    }

    /** Returns true if a file has exactly one hard link and no process has it open or mapped. */
    static boolean isUnshared(final Path path) {
        try (UnlinkedFile file = openBeforeUnlink(path, 0)) {
            return file != null && file.probeSharing(1) == Sharing.NOBODY;
        }
    }

    private Sharing probeSharing(final int names) {
        if (!hasLinkCount(names) || LIBC.fcntl(descriptor, F_SETSIG, SIGURG) != 0) {
            return Sharing.UNKNOWN;
        }
        final int error = LIBC.fcntl(descriptor, F_SETLEASE, F_WRLCK);
        if (error != 0) {
            return error == EAGAIN ? Sharing.READERS : Sharing.UNKNOWN;
        }
        LIBC.fcntl(descriptor, F_SETLEASE, F_UNLCK);
        return Sharing.NOBODY;
    }

    private boolean hasLinkCount(final int count) {
        try {
            return (int)Files.getAttribute(Path.of("/proc/self/fd/" + descriptor), "unix:nlink") == count;
        } catch (final IOException unknown) {
            return false;
        }
    }

    public long lengthBytes() {
        return lengthBytes;
    }

    /** Truncates the file by one chunk. Returns false if nothing is left afterwards, or if the file cannot be truncated. */
    public boolean truncateChunk(final long pieceBytes) {
        lengthBytes = Math.max(0, lengthBytes - 1) / pieceBytes * pieceBytes;
        return isKnownUnshared && LIBC.ftruncate(descriptor, lengthBytes) == 0 && lengthBytes > 0;
    }

    @Override
    public void close() {
        LIBC.close(descriptor);
    }
}
