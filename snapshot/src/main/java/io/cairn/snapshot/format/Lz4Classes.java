package io.cairn.snapshot.format;

import java.util.List;

/** Checks for the classes that lz4-java loads by name. Nothing refers to them, so tools that minimize a jar remove them. */
public final class Lz4Classes {
    static final String REMEDY = "keep all classes of lz4-java in a minimized jar (docs/examples/shaded)";

    /** A string, and no reference to a class, so that a missing library is reported too. Tools that relocate packages rewrite it. */
    private static final String PREFIX = "net.jpountz.lz4.LZ4";

    private Lz4Classes() {
    }

    /** Returns one line with cause and remedy if no implementation of LZ4 can be loaded, or null. Normally it initializes no class. */
    public static String problem() {
        final String missing = firstMissing("JavaSafe");
        if (missing == null || firstMissing("JNI") == null && loads()) {
            return null;
        }
        return "the class " + missing + " is missing, and snapshots need it for LZ4 compression: " + REMEDY;
    }

    private static boolean loads() {
        try {
            Lz4.load();
            return true;
        } catch (final LinkageError | AssertionError unavailable) {
            return false;
        }
    }

    /** Returns the name of a missing class of one implementation, or null if it is complete. */
    static String firstMissing(final String implementation) {
        for (final String suffix : List.of(implementation + "Compressor", "HC" + implementation + "Compressor",
            implementation + "FastDecompressor", implementation + "SafeDecompressor")) {
            try {
                Class.forName(PREFIX + suffix, false, Lz4Classes.class.getClassLoader());
            } catch (final ClassNotFoundException | LinkageError ex) {
                return PREFIX + suffix;
            }
        }
        return null;
    }
}
