package io.cairn.wal.platform;

import java.nio.file.Path;

/** The number of files that this process may have open. */
public final class OpenFileLimit {
    /** The limit of a system that does not tell. */
    public static final long UNKNOWN = -1;
    private static final long USUAL = 1_024;

    /** The soft limit when this class was loaded, or the usual one if the system names no number. */
    public static final long OF_PROCESS = orUsual(read(Path.of("/")));

    private OpenFileLimit() {
    }

    /** Returns the soft limit, {@link KernelFiles#NONE} if there is none, or {@link #UNKNOWN}. */
    public static long read(final Path system) {
        return KernelFiles.statistic(KernelFiles.lines(system.resolve("proc/self/limits")), "Max open files", UNKNOWN);
    }

    private static long orUsual(final long limit) {
        return limit == UNKNOWN || limit == KernelFiles.NONE ? USUAL : limit;
    }
}
