package io.cairn.engine.node.events;

/**
 * The categories of events, each with its own SLF4J logger. The logger names are documented in docs/monitoring.md and used in users' logging
 * configurations.
 */
public enum EventTopic {
    /** Clean shutdowns and fatal errors. */
    NODE("io.cairn.node"),
    /** What recovery found on disk at startup, and repairs of the log. */
    RECOVERY("io.cairn.recovery"),
    /** Changes of the Raft leader. */
    ELECTION("io.cairn.election"),
    /** Membership changes, and members that become unreachable or reachable again. */
    MEMBERS("io.cairn.members"),
    /** Snapshots taken, sent and installed. */
    SNAPSHOT("io.cairn.snapshot"),
    /** Rejected peers, denied operations and certificate reloads. */
    SECURITY("io.cairn.security"),
    /**
     * Errors that the node survives, and problems that need attention: a full volume or state, timers and writes that wait for room, a dropped
     * fallback snapshot, a sick or diverged member, missing native or memory features, too many spinning threads, a wrong clock, and why a member
     * cannot join its cluster.
     */
    WARNING("io.cairn.warning");

    private final String loggerName;

    EventTopic(final String loggerName) {
        this.loggerName = loggerName;
    }

    public String loggerName() {
        return loggerName;
    }
}
