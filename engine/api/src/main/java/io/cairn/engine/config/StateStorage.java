package io.cairn.engine.config;

/** The values of the removed key {@link ConfigKeys#STATE_STORAGE}. Neither has an effect: every store uses the page cache. */
public enum StateStorage {
    /** Has no effect. */
    MEMORY,
    /** Has no effect. */
    FILE
}
