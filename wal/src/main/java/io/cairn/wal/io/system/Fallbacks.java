package io.cairn.wal.io.system;

import io.cairn.wal.platform.UnpackDirectory;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Records where this process uses a slower or more limited substitute because native code or a kernel feature is missing. The lower modules do not
 * log, so they record each fallback here once, and the engine reports it. Thread-safe.
 */
public final class Fallbacks {
    /** The name of the fallback that is taken when native code cannot be loaded. */
    public static final String NATIVE_CODE = "native-code";
    /** The name of the fallback that is taken when root cannot give its new files to the owner of their directory. */
    public static final String DIRECTORY_OWNER = "directory-owner";

    private static volatile List<Fallback> taken = List.of();

    /**
     * One fallback that the process has taken.
     *
     * @param name a stable identifier for the fallback.
     * @param message one line that gives the cause, the consequence and the remedy.
     */
    public record Fallback(String name, String message) {
    }

    private Fallbacks() {
    }

    /**
     * Returns an immutable list of the fallbacks taken so far, oldest first. Later results only add to its end. This call allocates nothing, so it
     * can be polled.
     */
    public static List<Fallback> taken() {
        return taken;
    }

    /**
     * Records a fallback, unless one with that name has already been recorded.
     *
     * @param name a stable identifier for the fallback.
     * @param message one line that gives the cause, the consequence and the remedy.
     */
    public static synchronized void report(final String name, final String message) {
        for (final Fallback fallback : taken) {
            if (fallback.name().equals(name)) {
                return;
            }
        }
        final List<Fallback> all = new ArrayList<>(taken);
        all.add(new Fallback(name, message));
        taken = List.copyOf(all);
    }

    /** Returns the end of a message about native code: the fault of the directory that a system property names, with the remedy, or else nothing. */
    public static String unpackAdvice(final String property) {
        String fault;
        try {
            fault = UnpackDirectory.fault(Path.of(System.getProperty(property)));
        } catch (final InvalidPathException ex) {
            fault = ex.getMessage();
        }
        return fault == null ? "" : "; " + fault + ", so set -D" + property + " to another directory";
    }
}
