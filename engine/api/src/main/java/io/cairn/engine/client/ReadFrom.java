package io.cairn.engine.client;

import java.util.Locale;

/** Selects which cluster members may serve a remote client's queries. */
public enum ReadFrom {
    /** The leader serves queries. This is the only choice that also allows commands. */
    LEADER,
    /**
     * Any member that knows the leader serves queries, including learners. The client is read-only. Reads are still linearizable: the member requests
     * one read index from the leader for all waiting reads, and replies once it has applied that index (Raft dissertation §6.4).
     */
    ANY,
    /**
     * Any member serves queries from its applied state, without contacting the leader. The client is read-only. Reads are stale by that member's lag,
     * and may go back in time after a switch to another member. Each reply carries the member's applied index.
     */
    LOCAL;

    /** Returns the lower-case name that command-line options use. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
