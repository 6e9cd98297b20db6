package io.cairn.wal.io;

import jnr.ffi.LibraryLoader;
import jnr.ffi.Platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file that is held open while its name is deleted, so that its blocks stay until it is cut or closed. It may be cut only where nobody can see
 * that: it has no other name, and nobody else has it open or mapped, in any process. The kernel tells the latter, by granting a lease for writing.
 *
 * <p>One thread at a time.
 */
final class NamelessFile implements AutoCloseable {
    private static final int O_WRONLY_NONBLOCK_CLOEXEC = 0x1 | 0x800 | 0x80000;
    private static final int F_SETSIG = 10;
    private static final int F_SETLEASE = 1024;
    private static final int F_WRLCK = 1;
    private static final int F_UNLCK = 2;
    /** Ignored unless somebody asks for it. The signal that a broken lease sends by default would end the process. */
    private static final int SIGURG = 23;
    private static final int EAGAIN = 11;
    private static final Calls CALLS = load();

    /** Who else can see the file. */
    enum Sharing {
        NOBODY, READERS, UNKNOWN
    }

    /** Of the C library; public, because what implements it is made by another class loader. */
    public interface Calls {
        int open(String path, int flags);

        int fcntl(int descriptor, int command, int argument);

        int ftruncate(int descriptor, long lengthBytes);

        int close(int descriptor);
    }

    private final int descriptor;
    private long lengthBytes;
    private boolean isAlone;

    private NamelessFile(final int descriptor, final long lengthBytes) {
        this.descriptor = descriptor;
        this.lengthBytes = lengthBytes;
    }

    private static Calls load() {
        try {
            return PosixMemory.isAvailable() ? LibraryLoader.create(Calls.class).load(Platform.getNativePlatform().getStandardCLibraryName()) : null;
        } catch (final RuntimeException | LinkageError unavailable) {
            Fallbacks.report("gradual-removal", "the C library could not be bound (" + unavailable + "), so large files are deleted in one step");
            return null;
        }
    }

    /** Before the name is deleted. @return null where it cannot be held. */
    static NamelessFile hold(final Path path, final long lengthBytes) {
        final int descriptor = CALLS == null ? -1 : CALLS.open(path.toString(), O_WRONLY_NONBLOCK_CLOEXEC);
        return descriptor < 0 ? null : new NamelessFile(descriptor, lengthBytes);
    }

    /** Once it is nobody it stays so: what has no name cannot be opened. */
    Sharing sharing() {
        if (!isAlone) {
            final Sharing sharing = probe(0);
            isAlone = sharing == Sharing.NOBODY;
            return sharing;
        }
        return Sharing.NOBODY;
    }

    /** The same test for a file that keeps its one name. */
    static boolean isUnshared(final Path path) {
        try (NamelessFile file = hold(path, 0)) {
            return file != null && file.probe(1) == Sharing.NOBODY;
        }
    }

    private Sharing probe(final int names) {
        if (!hasNames(names) || CALLS.fcntl(descriptor, F_SETSIG, SIGURG) != 0) {
            return Sharing.UNKNOWN;
        }
        if (CALLS.fcntl(descriptor, F_SETLEASE, F_WRLCK) != 0) {
            return jnr.ffi.Runtime.getRuntime(CALLS).getLastError() == EAGAIN ? Sharing.READERS : Sharing.UNKNOWN;
        }
        CALLS.fcntl(descriptor, F_SETLEASE, F_UNLCK);
        return Sharing.NOBODY;
    }

    private boolean hasNames(final int count) {
        try {
            return (int)Files.getAttribute(Path.of("/proc/self/fd/" + descriptor), "unix:nlink") == count;
        } catch (final IOException unknown) {
            return false;
        }
    }

    long lengthBytes() {
        return lengthBytes;
    }

    /** Cuts a piece off the end. @return false where nothing is left to cut, or it does not let itself be cut. */
    boolean cut(final long pieceBytes) {
        lengthBytes = Math.max(0, lengthBytes - 1) / pieceBytes * pieceBytes;
        return isAlone && CALLS.ftruncate(descriptor, lengthBytes) == 0 && lengthBytes > 0;
    }

    @Override
    public void close() {
        CALLS.close(descriptor);
    }
}
