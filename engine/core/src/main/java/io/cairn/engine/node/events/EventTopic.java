package io.cairn.engine.node.events;

/**
 * What an event is about, each with a logger of its own. The names are in docs/operations.md, and in the configuration of whoever filters them.
 */
public enum EventTopic {
    /** The node stops, in order or by itself. */
    NODE("io.cairn.node"),
    /** What a start found on the disk, and what is repaired. */
    RECOVERY("io.cairn.recovery"),
    /** Who leads. */
    ELECTION("io.cairn.election"),
    /** Who belongs to the cluster, and who is heard. */
    MEMBERS("io.cairn.members"),
    /** Snapshots taken, sent and installed. */
    SNAPSHOT("io.cairn.snapshot"),
    /** Refused peers, denied operations and reloaded certificates. */
    SECURITY("io.cairn.security"),
    /** Errors that the node survives, and what is wrong with its machine. */
    WARNING("io.cairn.warning");

    private final String loggerName;

    EventTopic(final String loggerName) {
        this.loggerName = loggerName;
    }

    /** @return name of the logger. */
    public String loggerName() {
        return loggerName;
    }
}
