package io.cairn.engine.versions;

import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.salvage.Losses;
import org.agrona.DirectBuffer;

import java.util.List;
import java.util.function.Supplier;

/** A pinned, read-only version of the state, held by this process or by a cluster member. Not thread-safe. */
public interface Version extends AutoCloseable {
    /**
     * A reply of the state machine.
     *
     * @param body the reply's bytes; valid until the next query.
     */
    record Answer(int status, DirectBuffer body) {
    }

    /**
     * The reply to the scan that has opened a version.
     *
     * @param version the caller must close it. It answers further queries only if the reply says that rows remain.
     */
    record FirstPage(Version version, Answer answer) {
    }

    /** Pins versions. Thread-safe. */
    @FunctionalInterface
    interface Source {
        /** Pins the newest state, which must include the entry at {@code leastIndex}. The caller must close it. */
        Version open(long leastIndex);

        /**
         * Like {@link #open}, for one call that can begin again or do without a version. A remote version is then pinned where the client's gets go,
         * and waits neither for a member that is lost nor for one that has no room.
         */
        default Version openBriefly(final long leastIndex) {
            return open(leastIndex);
        }

        /**
         * Opens a remote version that is as recent as a get, and runs a scan on it, in one round trip. Returns null if that is not possible now.
         *
         * @param scan empty to get only the version.
         * @param whileWaiting runs every few milliseconds until the reply arrives.
         */
        default FirstPage tryScan(final byte[] scan, final Runnable whileWaiting) {
            return null;
        }

        /** Returns a source whose versions are {@linkplain RevocableVersion revocable}, or this one if its versions hold nothing of their own. */
        default Source forStream(final StreamRead read) {
            return this;
        }

        /** Releases the versions of all streams, for good. */
        default void closeStreams() {
        }

        /** Returns the position of a state that was read in this process without a pin, or null if it is unknown. */
        default StreamPosition positionOf(final long index) {
            return null;
        }
    }

    /** Returns the index of the last entry that this version includes. */
    long index();

    /** Returns the position of that entry, or null if it is unknown. */
    default StreamPosition position() {
        return null;
    }

    /** Returns true if this state is what was left of a damaged log, so that acknowledged writes may be missing. */
    default boolean isSalvaged() {
        return false;
    }

    /** Returns what a salvage has given up. A query that needs those keys throws, and an export leaves them out. */
    default Losses losses() {
        return Losses.NONE;
    }

    /**
     * Returns a supplier of further readers of the same state, or null if there can be none. Any thread may call the supplier while this version is
     * open, and must close its result.
     */
    default Supplier<Version> copies() {
        return null;
    }

    /**
     * Returns the view behind a version of this process, for the reads that any number of threads may make at once: those of its trees, its table
     * names and its log time. Returns null if there is none. Whatever fails there is for a query to answer.
     */
    default ReadView view() {
        return null;
    }

    /** Runs an encoded query against this version. */
    Answer query(byte[] query);

    /**
     * Like {@link #query(byte[])}, but a remote version also sends the queries that will probably follow, and keeps their answers for the next calls
     * of this method. None of these queries may have an effect.
     */
    default Answer query(final byte[] query, final List<byte[]> following) {
        return query(query);
    }

    /** Returns true if a member holds this version, so that a query waits for the network and obeys a {@link WaitLimit}. */
    default boolean isRemote() {
        return false;
    }

    /** Makes a remote version end with its connection instead of waiting for its member, for a reader that can begin again on another. */
    default void failFast() {
    }

    @Override
    void close();
}
