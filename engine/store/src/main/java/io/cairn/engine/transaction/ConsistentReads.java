package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.transaction.port.Pin;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Scheduler;
import io.cairn.engine.transaction.port.Store;
import io.cairn.engine.transaction.port.Table;
import org.agrona.CloseHelper;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Keeps all checked reads of an open transaction at one version, because the application acts on each of them at once, and may never commit.
 *
 * <p>Reads go to the live state. One that sees a later version is returned only if the {@link ReadValidation} finds a version in which it
 * and all earlier reads hold; the transaction then <i>moves</i> there. A move costs as much as the earlier reads did, so a large transaction moves to
 * a pinned version, and stays there for ten times as long as the move took. Its total cost therefore stays linear beside any writer.
 *
 * <p>Up to {@link #LIVE_CONDITIONS_MAX} conditions are validated without a pin: an embedded transaction reads them again or sends them as a query,
 * and a remote one sends one query that includes the new read. If writes keep coming between, it too moves to a pinned version. A larger transaction
 * validates without a pin only if it cannot get one, because the member is in invoker mode or all versions of the client are in use and too old. If
 * its reads are too many for a query, it reads them again, then waits for a version, and at last fails with {@code UNAVAILABLE}.
 */
final class ConsistentReads implements ReadSource {
    private static final int LIVE_CONDITIONS_MAX = 32;
    private static final int LIVE_TRIES_MAX = 2;
    private static final int TRIES_MAX = 16;
    private static final long PIN_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long PIN_MAX_NS = TimeUnit.SECONDS.toNanos(60);
    private static final int PIN_TIME_PER_MOVE_TIME = 10;

    private final Store store;
    private final Scheduler scheduler;
    private final OptimisticTransaction transaction;
    /** The live reads since the last move. If they saw one version, all conditions hold there. */
    private LiveReads live = new LiveReads();
    /** Null while the transaction reads the live state. */
    private TimedPin pin;
    private long moveCount;
    private long moveCountAtLastCheck;

    ConsistentReads(final Store store, final Scheduler scheduler, final OptimisticTransaction transaction) {
        this.store = store;
        this.scheduler = scheduler;
        this.transaction = transaction;
    }

    static TransactionConflictException conflict() {
        return new TransactionConflictException("another write has changed what the transaction read, so it changed nothing; begin it again");
    }

    @Override
    public ReadSpan span() {
        return live.span();
    }

    @Override
    public long moveCount() {
        return moveCount;
    }

    @Override
    public Row row(final Table table, final byte[] key) {
        return read(state -> state.row(table, key), row -> ReadSet.of(transaction, table, List.of(key), Collections.singletonList(row)));
    }

    @Override
    public List<Row> rows(final Table table, final List<byte[]> keys) {
        return read(state -> state.rows(table, keys), rows -> ReadSet.of(transaction, table, keys, rows));
    }

    @Override
    public List<Row> leadingRows(final Table table, final List<byte[]> keys) {
        return read(state -> state.leadingRows(table, keys), rows -> ReadSet.of(transaction, table, keys, rows));
    }

    @Override
    public long count(final Table table, final KeyRange range) {
        return read(state -> state.count(table, range), count -> ReadSet.of(transaction, table, KeyBounds.of(range), count));
    }

    @Override
    public Page page(final Table table, final KeyRange range) {
        return read(state -> state.page(table, range), page -> ReadSet.of(transaction, table, range, page));
    }

    /** @param describe gives the conditions under which the read has the same result. */
    private <T> T read(final Function<ReadSource, T> read, final Function<T, ReadSet> describe) {
        store.requireOpen();
        boolean canPin = true;
        for (int tries = 0; tries < TRIES_MAX; tries++) {
            final TimedPin held = pin;
            if (held != null) {
                final Pin pinned = held.enter();
                try {
                    if (pinned != null) {
                        return read.apply(new VersionReads(pinned));
                    }
                } catch (final KeyValueException ex) {
                    requireLost(pinned, ex);
                } finally {
                    held.exit();
                }
                releaseVersion();
            }
            final T result = read.apply(live);
            if (live.span().isOneVersion()) {
                return result;
            }
            // Wait for a version only after the ways that need none have failed, and only once.
            final boolean mayWait = tries >= LIVE_TRIES_MAX;
            if (canPin && (mayWait || isLarge())) {
                if (moveToPin(mayWait)) {
                    continue;
                }
                canPin = !mayWait;
            }
            if (tryMove(describe.apply(result))) {
                return result;
            }
            moveByReadingAgain();
        }
        throw new KeyValueException(ReplyStatus.UNAVAILABLE,
            "other writes keep coming between the transaction's reads, and no version can be pinned for it; read again, or read fewer rows in it");
    }

    /** Leaves a pinned version that cannot read a table, which may have been created since. If that has another cause, the next read reports it. */
    @Override
    public void onFirstUse(final Table table) {
        final TimedPin held = pin;
        if (held == null) {
            return;
        }
        final Pin pinned = held.enter();
        try {
            if (pinned != null && !pinned.canRead(table)) {
                releaseVersion();
            }
        } finally {
            held.exit();
        }
    }

    /** A lookup discards some of its reads before its check stands in for them, so a move during the lookup has validated neither. */
    @Override
    public void onCheckExtended() {
        if (moveCount != moveCountAtLastCheck) {
            final boolean hasMoved = pin == null && !isLarge() && tryMove(ReadSet.EMPTY);
            require(hasMoved || read(transaction::checksHoldIn, holds -> ReadSet.EMPTY));
            moveCountAtLastCheck = moveCount;
        }
    }

    private boolean isLarge() {
        return transaction.conditionCount() > LIVE_CONDITIONS_MAX;
    }

    /** @param newRead null if it contradicts itself. */
    private boolean tryMove(final ReadSet newRead) {
        final LiveReads later = newRead == null ? null : ReadValidation.findVersion(transaction, newRead);
        if (later != null) {
            moveCount++;
            live = later;
        }
        return later != null;
    }

    /** Tells a conflict from the other reasons for which no version was found. It works at any size, but may see several versions. */
    private void moveByReadingAgain() {
        final LiveReads later = new LiveReads();
        require(transaction.holdsIn(later));
        moveCount++;
        live = later;
    }

    /** Returns false if no version can be pinned. */
    private boolean moveToPin(final boolean mayWait) {
        final Pin pinned = store.tryPinForOpenTransaction(mayWait);
        if (pinned == null) {
            return false;
        }
        moveCount++;
        try {
            final long startNs = scheduler.nanoTime();
            require(transaction.holdsIn(new VersionReads(pinned)));
            final long lifetimeNs = PIN_TIME_PER_MOVE_TIME * (scheduler.nanoTime() - startNs);
            pin = new TimedPin(pinned, scheduler, Math.min(PIN_MAX_NS, Math.max(PIN_MIN_NS, lifetimeNs)));
            pin.onEnd(store.closeWithStore(pin));
        } catch (final KeyValueException ex) {
            requireLost(pinned, ex);
        } finally {
            if (pin == null) {
                pinned.close();
            }
        }
        return true;
    }

    /** The loss of a version, as in a failover, only causes another move. */
    private static void requireLost(final Pin pinned, final KeyValueException failure) {
        if (pinned.versionFailure() == null) {
            throw failure;
        }
    }

    private void require(final boolean holds) {
        if (!holds) {
            throw transaction.abort(conflict());
        }
    }

    @Override
    public void releaseVersion() {
        CloseHelper.close(pin);
        pin = null;
    }
}
