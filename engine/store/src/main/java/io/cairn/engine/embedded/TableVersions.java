package io.cairn.engine.embedded;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.page.DamagedPageException;

import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Pins every version that a running store reads. A version holds all tables, and is at least as recent as a read that began with the call.
 * Thread-safe; all methods block.
 *
 * <p>The store's own reads state a {@link PinPurpose}, which decides the limit, the wait and the retries. They get null if there is no version: the
 * machine has none, or the members are in invoker mode or hold too many. An iterator, a stream or a pinned store belongs to the application, which
 * may keep it for long. It takes no permit, and gets the reason as an exception.
 */
final class TableVersions {
    private final StoreGroup group;
    private final StoreCalls calls;
    private final ReadIndexes readIndexes;

    TableVersions(final StoreGroup group, final StoreCalls calls, final ReadIndexes readIndexes) {
        this.group = group;
        this.calls = calls;
        this.readIndexes = readIndexes;
    }

    /** Returns a version that the caller must close, or null. */
    PinnedReads tryPin(final PinPurpose purpose) {
        return tryPin(purpose, readIndexes::toPin);
    }

    private PinnedReads tryPin(final PinPurpose purpose, final LongSupplier readIndex) {
        final Version.Source source = index -> open(purpose, index);
        return PinnedReads.timed(calls.versionTimeoutNs(), () -> purpose.limit == PinPurpose.Limit.PERMIT ?
            PinnedReads.tryOpen(group.pinPermits, readIndex, source) : PinnedReads.tryOpenWithoutPermit(readIndex, source));
    }

    private Version open(final PinPurpose purpose, final long leastIndex) {
        final Version.Source source = sourceFor(null);
        final boolean waitsForPool = purpose.limit == PinPurpose.Limit.POOL;
        if (group.isRemote() && (waitsForPool || purpose.limit == PinPurpose.Limit.POOL_IF_ROOM)) {
            final long waitNs = waitsForPool && !group.isInvoker ? group.connections.silence().timeoutNs() : 0;
            return group.openTransactionVersions.borrow(source, group.historyId(), leastIndex, waitNs);
        }
        return purpose.waitsForMember ? source.open(leastIndex) : source.openBriefly(leastIndex);
    }

    /** Runs a read that can be repeated. Returns null if no version can be pinned or kept, and throws any other failure. */
    <T> T read(final PinPurpose purpose, final LongSupplier firstIndex, final Function<PinnedReads, T> read) {
        for (int tries = 0; tries < purpose.triesMax; tries++) {
            final LongSupplier readIndex = tries == 0 ? firstIndex : readIndexes::toPin;
            final PinnedReads pinned = tryPin(purpose, purpose.waitsForMember ? readIndex : awaited(readIndex));
            if (pinned == null) {
                continue;
            }
            try (pinned) {
                return read.apply(pinned);
            } catch (final KeyValueException ex) {
                if (pinned.versionFailure() == null) {
                    throw ex;
                }
            }
        }
        return null;
    }

    /** Gets the index now, so that a failover does not use up the timeout of the pin. */
    private static LongSupplier awaited(final LongSupplier readIndex) {
        final long index = readIndex.getAsLong();
        return () -> index;
    }

    /**
     * Like {@link #read}, but also returns null after a failure. The caller then sends a query, which gives the status of the failure, awaits a
     * rebuild, and follows a restore. It throws only if the wait is over: at a timeout, an interrupt, or an outage that a brief read has waited for.
     */
    <T> T tryRead(final PinPurpose purpose, final LongSupplier firstIndex, final Function<PinnedReads, T> read) {
        try {
            return read(purpose, firstIndex, read);
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNKNOWN || ex.status() == ReplyStatus.UNAVAILABLE && !purpose.waitsForMember) {
                throw ex;
            }
            return null;
        } catch (final DamagedPageException | HistoryChangedException ex) {
            return null;
        }
    }

    <T> T tryRead(final PinPurpose purpose, final Function<PinnedReads, T> read) {
        return tryRead(purpose, readIndexes::toPin, read);
    }

    /** Like {@link #tryRead}, for a count or another read that would keep the Applier, and so all writes, waiting. */
    <T> T tryLongRead(final LongSupplier firstIndex, final Function<PinnedReads, T> read) {
        return tryRead(group.isRemote() ? PinPurpose.BRIEF_READ : PinPurpose.READ, firstIndex, read);
    }

    Version pinForStore() {
        return CallDeadline.within(calls.versionTimeoutNs(), () -> {
            try {
                final long leastIndex = readIndexes.toPin();
                return sourceFor(null).open(leastIndex);
            } catch (final EngineException ex) {
                throw PinnedReads.asReadFailure(ex);
            }
        });
    }

    /** @param stream null for an iterator that the application closes. */
    Version pinForIterator(final StreamRead stream, final long leastIndex) {
        RunningBodies.beforeRead();
        return sourceFor(stream).open(leastIndex);
    }

    /** Like {@link #pinForIterator}, together with the read index and the first page; see {@link Version.Source#tryScan}. */
    Version.FirstPage tryPinByScan(final StreamRead stream, final byte[] scan, final Runnable whileWaiting) {
        RunningBodies.beforeRead();
        return sourceFor(stream).tryScan(scan, whileWaiting);
    }

    /** @param stream null for versions that are never taken away. */
    private Version.Source sourceFor(final StreamRead stream) {
        if (group.versions == null) {
            throw new UnsupportedOperationException("this store holds no versions of its state");
        }
        return stream == null ? group.versions : group.versions.forStream(stream);
    }
}
