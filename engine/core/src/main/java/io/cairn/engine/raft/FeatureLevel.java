package io.cairn.engine.raft;

/**
 * Which commands and apply rules a log may contain. A release that adds one raises {@link #CURRENT}; a leader uses it only after a configuration
 * entry has raised the cluster to that level. A program that does not know the level cannot decode that entry, or a later snapshot, so it stops
 * before it could apply anything differently.
 */
public final class FeatureLevel {
    /** Releases that do not advertise a level. */
    public static final int BASE = 0;
    /** From this level on, the state records its level and the machine's version, and members compare the effects of a custom machine. */
    public static final int RULES = 2;
    /** From this level on, snapshots have format 3. */
    public static final int COMPRESSED_SNAPSHOTS = 3;

    /** The highest level that this program understands. */
    public static final int CURRENT = 3;

    private FeatureLevel() {
    }

    /** @return the newest snapshot format that every member of a cluster at a level reads. */
    public static int snapshotFormat(final long level) {
        return level >= COMPRESSED_SNAPSHOTS ? 3 : 2;
    }
}
