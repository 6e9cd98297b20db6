package io.cairn.bench.peers;

import java.util.List;

/**
 * A group of peers that run the same benchmark, so that their results can be compared. A suite must not load a peer's libraries until that peer is
 * opened.
 */
public interface Suite {
    /** Returns the name used with {@code --suite}, as one lower-case word. */
    String name();

    /** Describes what is compared, as a phrase for the report's header without a final full stop. */
    String description();

    /** Returns the names of the parts that {@code --rows} can select, or an empty list if the suite cannot be split. */
    default List<String> rows() {
        return List.of();
    }

    /** Creates the peers, including Cairn, in report order and without opening them. */
    List<Peer> peers(PeersPlan plan);

    /** Releases the resources that the peers share. Called after their last turn. */
    default void close() {
    }
}
