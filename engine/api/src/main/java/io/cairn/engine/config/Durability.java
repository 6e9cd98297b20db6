package io.cairn.engine.config;

/** The durability of an acknowledged write. The term, vote, cluster configuration and truncation intents are fsynced at every level. */
public enum Durability {
    /** Writes are acknowledged once the operating system has them. They survive a process crash, but not a power loss. */
    OS,
    /** Writes are fsynced before they are acknowledged, with group commit. They survive a power loss. */
    GROUP,
    /** The log is fsynced every {@code durability.interval}. A power loss may lose the writes acknowledged since the last fsync. */
    INTERVAL
}
