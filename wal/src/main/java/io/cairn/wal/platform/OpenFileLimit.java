package io.cairn.wal.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The number of files that this process may have open. */
public final class OpenFileLimit {
    private static final String LABEL = "Max open files";
    private static final long USUAL = 1_024;

    /** The soft limit when this class was loaded, or the usual one if the system does not tell. */
    public static final long OF_PROCESS = read();

    private OpenFileLimit() {
    }

    private static long read() {
        try {
            final String limits = Files.readString(Path.of("/proc/self/limits"));
            final String rest = limits.substring(limits.indexOf(LABEL) + LABEL.length()).strip();
            return Long.parseLong(rest.substring(0, rest.indexOf(' ')));
        } catch (final IOException | IllegalArgumentException | IndexOutOfBoundsException unknown) {
            return USUAL;
        }
    }
}
