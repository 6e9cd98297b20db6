package io.cairn.engine.cli.command;

import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Tells a terminal, which a person reads, from a file or a pipe, which a script may read. {@code System.console()} is unsuitable on Linux: it tests
 * standard input and output together, and from Java 22 it may exist without a terminal.
 */
public final class Terminal {
    private static final Pattern DEVICE = Pattern.compile("/dev/(pts/\\d+|tty.*|console|hvc\\d+)");

    private Terminal() {
    }

    /** Returns true if standard output is a terminal. */
    public static boolean isOnStandardOutput() {
        return isTerminal("/proc/self/fd/1");
    }

    /** Returns true if standard error is a terminal. */
    public static boolean isOnStandardError() {
        return isTerminal("/proc/self/fd/2");
    }

    private static boolean isTerminal(final String descriptor) {
        if (!OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            // Without /proc, System.console() is the best available guess.
            return System.console() != null;
        }
        try {
            return DEVICE.matcher(Path.of(descriptor).toRealPath().toString()).matches();
        } catch (final IOException ex) {
            return false;
        }
    }
}
