package io.cairn.wal.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells whether two paths draw on the same free space. */
public final class Volumes {
    private Volumes() {
    }

    /** Returns true if the paths are on different devices. If that is unknown, it returns false, so that no free space is counted twice. */
    public static boolean differ(final Path one, final Path other) {
        try {
            return !Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return false;
        }
    }
}
