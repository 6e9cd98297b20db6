package io.cairn.bench.peers;

import java.util.List;

/**
 * Peers that do the same work, so that their series can be laid beside each other. A suite loads no library of a peer before that peer
 * is opened.
 */
public interface Suite {
    /**
     * The name that a person picks it by.
     *
     * @return one lower-case word.
     */
    String name();

    /**
     * What is compared, for the head of the report.
     *
     * @return a phrase without a full stop.
     */
    String description();

    /**
     * The parts that can be measured singly.
     *
     * @return their names; empty if the suite runs only as a whole.
     */
    default List<String> rows() {
        return List.of();
    }

    /**
     * Everybody who takes turns, Cairn included, in the order of the report.
     *
     * @param plan sizes, rates and durations, the same for all.
     * @return peers that are not open.
     */
    List<Peer> peers(PeersPlan plan);

    /** Stops what its peers share, after their last turn. */
    default void close() {
    }
}
