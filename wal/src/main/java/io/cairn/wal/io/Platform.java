package io.cairn.wal.io;

import java.nio.ByteOrder;

/** Cairn makes Linux system calls and maps little-endian files into a 64-bit address space. Elsewhere it would fail late and obscurely. */
public final class Platform {
    private static final String OVERRIDE = "io.cairn.skipPlatformCheck";

    private Platform() {
    }

    /**
     * Checks this JVM, unless the system property {@code io.cairn.skipPlatformCheck} is true.
     *
     * @return one sentence that says why Cairn does not run here, or null if it does.
     */
    public static String problem() {
        return Boolean.getBoolean(OVERRIDE) ? null :
            problem(System.getProperty("os.name"), System.getProperty("os.arch"), System.getProperty("sun.arch.data.model"), ByteOrder.nativeOrder());
    }

    static String problem(final String system, final String architecture, final String bits, final ByteOrder order) {
        return "Linux".equals(system) && !"32".equals(bits) && order == ByteOrder.LITTLE_ENDIAN ? null :
            "Cairn needs 64-bit little-endian Linux, but this is " + system + " on " + architecture + ": run it in a Linux container or VM";
    }
}
