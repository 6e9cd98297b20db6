package io.cairn.wal.io.system;

import io.cairn.wal.platform.OperatingSystem;

import java.nio.ByteOrder;

/**
 * Checks that Cairn supports this platform: a 64-bit little-endian JVM on Linux, macOS or Windows. Cairn maps little-endian files into a 64-bit
 * address space, and would otherwise fail later with obscure errors.
 */
public final class Platform {
    private static final String OVERRIDE = "io.cairn.skipPlatformCheck";

    private Platform() {
    }

    /**
     * Returns a sentence that explains why Cairn cannot run on this JVM, or null if it can. Setting the system property
     * {@code io.cairn.skipPlatformCheck} to true skips the check.
     */
    public static String problem() {
        return Boolean.getBoolean(OVERRIDE) ? null :
            problem(System.getProperty("os.name"), System.getProperty("os.arch"), System.getProperty("sun.arch.data.model"), ByteOrder.nativeOrder());
    }

    static String problem(final String system, final String architecture, final String bits, final ByteOrder order) {
        return OperatingSystem.named(system) != OperatingSystem.OTHER && !"32".equals(bits) && order == ByteOrder.LITTLE_ENDIAN ? null :
            "Cairn needs a 64-bit little-endian JVM on Linux, macOS or Windows, but this is " + system + " on " + architecture +
                ": use one, or a Linux container";
    }
}
