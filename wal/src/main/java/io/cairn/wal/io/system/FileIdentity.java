package io.cairn.wal.io.system;

import io.cairn.wal.platform.KernelFiles;
import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Lets root make a call to the file system as another user. Linux keeps that identity for each thread, so the call runs on a thread of its own, which
 * ends with it. No other code ever runs with the borrowed identity. Thread-safe.
 */
public final class FileIdentity {
    /** True if this process runs on Linux as root, with the right to ignore the modes of files. Root without that right is a user like others. */
    public static final boolean IS_ROOT = OperatingSystem.CURRENT.hasLinuxInterfaces() && isRoot(KernelFiles.text(Path.of("/proc/self/status")));

    private static final int CAP_DAC_OVERRIDE = 1 << 1;

    /** A call of the JDK. It must not load other classes, because the other user may be unable to read them. */
    @FunctionalInterface
    public interface Call<T> {
        T run() throws IOException;
    }

    private FileIdentity() {
    }

    private static boolean isRoot(final String status) {
        final int user = status.indexOf("\nUid:\t");
        final int rights = status.indexOf("\nCapEff:\t");
        // The effective id follows the real one. The capabilities are a hexadecimal number.
        return user >= 0 && rights >= 0 && status.startsWith("\t0\t", status.indexOf('\t', user + "\nUid:\t".length())) &&
            (Character.digit(status.charAt(status.indexOf('\n', rights + 1) - 1), 16) & CAP_DAC_OVERRIDE) != 0;
    }

    /** Returns the call's result. Returns null without making the call if there is no native code, or the kernel refuses the identity. */
    public static <T> T tryCallAs(final int uid, final int gid, final Call<T> call) throws IOException {
        final CLibrary library = PosixMemory.POSIX;
        if (library == null) {
            return null;
        }
        final CompletableFuture<T> result = new CompletableFuture<>();
        new Thread(() -> {
            try {
                result.complete(library.setFileIdentity(uid, gid) ? call.run() : null);
            } catch (final IOException | RuntimeException | Error failure) {
                result.completeExceptionally(failure);
            }
        }, "cairn-owner").start();
        try {
            // Like the system call that it stands for, this wait has no timeout and ignores interrupts.
            return result.join();
        } catch (final CompletionException failure) {
            if (failure.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw failure;
        }
    }
}
