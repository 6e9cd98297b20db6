package io.cairn.engine.config;

/** The values of the obsolete key {@code state.storage}. Both use the page cache, which lets the state exceed memory. */
public enum StateStorage {
    /** Pages are cached in memory and read from the snapshot files on demand. */
    MEMORY,
    /** Accepted for compatibility, and behaves like {@link #MEMORY}. A scratch file left by an older version is deleted at startup. */
    FILE
}
