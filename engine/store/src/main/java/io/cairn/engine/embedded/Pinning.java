package io.cairn.engine.embedded;

import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.pinned.PinnedReads;

import java.util.function.Function;
import java.util.function.LongSupplier;

/** How a table runs a count or another long read without the Applier, for which all writes would wait. */
enum Pinning {
    /** On a version of this process. */
    LOCAL {
        @Override
        <T> T tryReadPinned(final EmbeddedTable table, final LongSupplier readIndex, final Function<PinnedReads, T> read) {
            return table.readPinned(readIndex, read);
        }
    },
    /** On a version that a member pins. */
    REMOTE {
        @Override
        <T> T tryReadPinned(final EmbeddedTable table, final LongSupplier readIndex, final Function<PinnedReads, T> read) {
            try {
                return table.readBriefly(readIndex.getAsLong(), read);
            } catch (final KeyValueException ex) {
                if (ex.status() == ReplyStatus.UNKNOWN || ex.status() == ReplyStatus.UNAVAILABLE) {
                    throw ex;
                }
                return null;
            } catch (final HistoryChangedException ex) {
                return null;
            }
        }
    };

    /** Runs a count or another long read on a version that includes the read index. Returns null if the caller should send queries instead. */
    abstract <T> T tryReadPinned(EmbeddedTable table, LongSupplier readIndex, Function<PinnedReads, T> read);
}
