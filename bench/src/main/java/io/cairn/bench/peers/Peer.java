package io.cairn.bench.peers;

import io.cairn.bench.report.Result;

import java.util.List;
import java.util.function.Supplier;

/**
 * One product in a comparison, configured as its documentation recommends. In each of its turns it is opened, measured and closed, so that none of
 * its threads run while another product is measured. A peer that is slow to start and warm up may instead stay idle between turns; see
 * {@link #pause}.
 *
 * <p>All methods are called by the generator thread. If one throws, or a library fails to load, the peer is reported as failed and skipped from then
 * on. {@link #close} is called after every {@link #open}, even a failed one.
 */
public abstract class Peer {
    protected static final String ONE_JVM = "one JVM";
    protected static final String PROCESSES = "three processes";

    private final String name;
    private final Supplier<String> configuration;

    /** Creates a peer. Its configuration is supplied on demand, because that may load the product's library. */
    protected Peer(final String name, final Supplier<String> configuration) {
        this.name = name;
        this.configuration = configuration;
    }

    /** Returns the name used on the command line and in series labels, in lower case without commas or spaces. */
    public final String name() {
        return name;
    }

    /** Returns the version and exact settings needed to reproduce the measurement, as one line without a final full stop. */
    public final String configuration() {
        return configuration.get();
    }

    /** Returns true if this peer is Cairn, against which the others are compared. Its name tells. */
    public final boolean isCairn() {
        return name.startsWith("cairn");
    }

    /**
     * Returns true to keep the data directory between turns, for example because loading is slow. By default each turn starts with an empty
     * directory.
     */
    public boolean isStateKept() {
        return false;
    }

    /** Returns the deployment shape, such as {@code three processes}. Only peers with the same shape are compared. */
    public String deployment() {
        return ONE_JVM;
    }

    /** Returns false to skip a turn of the given kind; see {@link Turn#isSynced} and {@link Turn#isWarmUp}. */
    public boolean takesTurn(final boolean isSynced, final boolean isWarmUp) {
        return true;
    }

    /** Opens the product in {@link Turn#directory}, with fsync if {@link Turn#isSynced} is true. */
    public abstract void open(Turn turn) throws Exception;

    /**
     * Measures the product, using the methods that all peers share: {@link Turn#closedLoop}, {@link Turn#openLoop} and {@link Turn#throughput}.
     * Series of different peers are compared if their operation, mode and in-flight count match.
     *
     * @return one result per series, or an empty list if the product does not support this durability.
     */
    public abstract List<Result> measure(Turn turn) throws Exception;

    /**
     * Called after a turn if another with the same durability follows. A peer that stays open must remain idle until the next call of
     * {@link #measure}.
     *
     * @return true to stay open, or false to be closed and reopened.
     */
    public boolean pause() {
        return false;
    }

    /** Closes whatever has been opened and stops all of the product's threads. */
    public abstract void close() throws Exception;

    /** Releases what all turns share. Called after the last turn of all peers. */
    public void release() {
    }
}
