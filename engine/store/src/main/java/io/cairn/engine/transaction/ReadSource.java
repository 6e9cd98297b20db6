package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;

/**
 * Where an attempt's checked reads come from, chosen when it is created: {@link LiveReads}, {@link VersionReads}, {@link Guesses} or, for an open
 * transaction, {@link ConsistentReads}. The defaults are those of a source that neither guesses nor moves.
 */
interface ReadSource extends Reads {
    /** Returns the versions that the reads have seen. */
    ReadSpan span();

    /** Returns a source for one read that is no condition, and whose version does not matter. */
    default Reads unchecked() {
        return new LiveReads();
    }

    /** Returns true if all reads so far were of committed values. May wait to find that out. */
    default boolean confirm() {
        return true;
    }

    /** Precedes every read of any store by the thread of a speculative body. */
    default void beforeStoreRead() {
    }

    /** Precedes the attempt's first use of a table. */
    default void onFirstUse(final Table table) {
    }

    default void onCheckExtended() {
    }

    /** Returns a number that grows with each move to a later version. Rows fetched before a move, that are no conditions, may be outdated. */
    default long moveCount() {
        return 0;
    }

    /** Returns the error with which the attempt's one version was lost, or null. */
    default KeyValueException versionFailure() {
        return null;
    }

    /** Releases a version that the source can do without. A later read moves to the newest state. */
    default void releaseVersion() {
    }
}
