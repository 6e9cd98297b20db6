package io.cairn.engine.storage;

import java.lang.management.ManagementFactory;
import java.util.List;

/** Tells how much more memory the Java heap may take. The kernel counts as free whatever the JVM has not touched yet. */
final class HeapUse {
    /** Null until it is first needed. A race only repeats the look-up. */
    private static volatile Boolean isTouchedAtStart;

    private HeapUse() {
    }

    /** Errs upwards: only what the heap holds now, or what the JVM touches in advance, is known to be in memory. */
    static long untouchedBytesMax() {
        final Runtime runtime = Runtime.getRuntime();
        final long touchedBytes = runtime.totalMemory() - (isPreTouched() ? 0 : runtime.freeMemory());
        return Math.max(0, runtime.maxMemory() - touchedBytes);
    }

    private static boolean isPreTouched() {
        if (isTouchedAtStart == null) {
            try {
                final List<String> flags = ManagementFactory.getRuntimeMXBean().getInputArguments();
                isTouchedAtStart = flags.lastIndexOf("-XX:+AlwaysPreTouch") > flags.lastIndexOf("-XX:-AlwaysPreTouch");
            } catch (final LinkageError | SecurityException unknown) {
                isTouchedAtStart = false;
            }
        }
        return isTouchedAtStart;
    }
}
