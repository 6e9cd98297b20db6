package io.cairn.bench.load;

import java.util.List;

/** The operation types that a {@link Target} supports. They are consecutive integers, so that generators can use them as array indices. */
public final class LoadOperation {
    /** Stores a value under a key. */
    public static final int PUT = 0;
    /** Reads a key's value. A missing key fails the run. */
    public static final int GET = 1;
    /** Reads a few entries in key order, starting at a key. */
    public static final int SCAN = 2;
    /** Stores a value under a new key. */
    public static final int INSERT = 3;
    /** The number of operation types. */
    public static final int COUNT = 4;

    private static final List<String> NAMES = List.of("put", "get", "scan", "insert");

    private LoadOperation() {
    }

    /** Returns the name that reports use for one of this class's operation constants. */
    public static String name(final int operation) {
        return NAMES.get(operation);
    }
}
