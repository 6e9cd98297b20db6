package io.cairn.engine.status;

import java.util.Locale;

/** The agents of a node. Identifies the instance of a counter that exists once per agent. */
public enum AgentKind {
    /** Reads requests, appends them to the log and advances the commit index. */
    SEQUENCER,
    /** Fsyncs the log. */
    SYNCER,
    /** Applies committed entries and sends replies. */
    APPLIER,
    /** Writes snapshots. */
    SNAPSHOTTER,
    /** Preallocates and recycles log segments. */
    ALLOCATOR;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Returns the lower-case name used in labels. */
    public String label() {
        return label;
    }
}
