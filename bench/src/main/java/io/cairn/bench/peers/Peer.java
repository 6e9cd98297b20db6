package io.cairn.bench.peers;

import io.cairn.bench.report.Result;

import java.util.List;

/**
 * One product in its best documented setting. In each of its turns it is opened, measured and closed, so that no thread of it runs while another
 * one is measured; then the next peer has its turn. A peer whose start and warm-up take long may {@link #rest} between its turns instead.
 *
 * <p>All methods are called by the thread that makes the load. Whatever one of them throws, a library that does not load included, makes the peer
 * named and passed over; {@link #close} is called after every {@link #open}, a failed one too.
 */
public interface Peer {
    /**
     * The name that a person picks it by, and that stands behind its series.
     *
     * @return lower case, without commas and blanks.
     */
    String name();

    /**
     * Version and exact settings: what somebody needs to measure the same.
     *
     * @return one line without a full stop.
     */
    String configuration();

    /** Whether the others are compared to this one. */
    default boolean isCairn() {
        return false;
    }

    /**
     * Whether the directory stays as it is from one turn of this peer to the next; otherwise each turn finds it empty.
     *
     * @return true where loading the state takes long.
     */
    default boolean isStateKept() {
        return false;
    }

    /**
     * How it is deployed. Only peers of the same shape are compared.
     *
     * @return such as {@code three processes}.
     */
    default String shape() {
        return "one JVM";
    }

    /**
     * Whether it has anything to do in such a turn.
     *
     * @param isForced as {@link Turn#isForced}.
     * @param isWarmUp as {@link Turn#isWarmUp}.
     * @return false to skip the turn.
     */
    default boolean takesTurn(final boolean isForced, final boolean isWarmUp) {
        return true;
    }

    /**
     * Opens it in {@link Turn#directory}, with the durability that {@link Turn#isForced} asks for.
     *
     * @throws Exception if it cannot be opened.
     */
    void open(Turn turn) throws Exception;

    /**
     * Measures it with the means that the turn offers to everybody: {@link Turn#closed}, {@link Turn#open} and {@link Turn#throughput}. Series of
     * different peers belong together when operation, mode and window are the same.
     *
     * @param turn the one it was opened with.
     * @return one result for each series; empty where it does not offer this durability.
     * @throws Exception if something went wrong.
     */
    List<Result> measure(Turn turn) throws Exception;

    /**
     * Called after a turn if another one with the same durability follows. A peer that stays open must be idle until {@link #measure} is called
     * again.
     *
     * @return true if it stays open; false to be closed and opened again.
     */
    default boolean rest() {
        return false;
    }

    /**
     * Closes whatever is open, and ends every thread of it.
     *
     * @throws Exception if it cannot be closed.
     */
    void close() throws Exception;
}
