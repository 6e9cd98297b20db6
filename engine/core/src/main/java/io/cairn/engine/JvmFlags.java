package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.system.Platform;

import java.util.List;

/**
 * Checks that the JVM was started with the flags that off-heap access needs, so that a missing flag gives a clear error at startup. It only queries
 * the module system.
 *
 * @hidden
 */
public final class JvmFlags {
    private JvmFlags() {
    }

    /**
     * Returns the required JVM flags that are missing, in command-line syntax; empty if none is. Flags that only suppress a warning are not included.
     */
    public static List<String> missing() {
        final Module agrona = moduleOf("org.agrona.UnsafeApi");
        return Object.class.getModule().isExported("jdk.internal.misc", agrona) ?
            List.of() : List.of("--add-exports java.base/jdk.internal.misc=" + nameOf(agrona));
    }

    private static Module moduleOf(final String className) {
        try {
            return Class.forName(className, false, JvmFlags.class.getClassLoader()).getModule();
        } catch (final ClassNotFoundException ex) {
            throw new EngineException(className + " is not on the class path: add cairn-core with all of its dependencies", ex);
        }
    }

    private static String nameOf(final Module module) {
        return module.isNamed() ? module.getName() : "ALL-UNNAMED";
    }

    /** Throws an {@link EngineException} if the platform is unsupported or a required flag is missing. */
    static void check() {
        final String unsupported = Platform.problem();
        if (unsupported != null) {
            throw new EngineException(unsupported);
        }
        final List<String> missing = missing();
        if (!missing.isEmpty()) {
            throw new EngineException(
                "the JVM was started without flags that off-heap access needs: add " + String.join(" ", missing) +
                    " (docs/embedding.md, JVM flags)");
        }
    }
}
