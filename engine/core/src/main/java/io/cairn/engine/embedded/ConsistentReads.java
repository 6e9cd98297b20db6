package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TransactionConflictException;
import org.agrona.CloseHelper;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Keeps all checked reads of an open transaction at one version, because the application acts on each of them at once, and may never commit.
 *
 * <p>Reads go to the live state. One that sees a later version is returned only if all earlier reads hold there too; the transaction then
 * <i>moves</i> to that version. A move costs as much as the earlier reads did, so a large transaction moves to a pinned version, and stays there
 * for ten times as long as the move took. Its total cost therefore stays linear beside any writer.
 */
final class ConsistentReads implements AutoCloseable {
    private static final int LIVE_CONDITIONS_MAX = 32;
    private static final int LIVE_TRIES_MAX = 2;
    private static final int TRIES_MAX = 16;
    private static final long PIN_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long PIN_MAX_NS = TimeUnit.SECONDS.toNanos(60);
    private static final int PIN_TIME_PER_MOVE_TIME = 10;

    private final EmbeddedKeyValueStore store;
    private final OptimisticTransaction transaction;
    /** The live reads since the last move. If they saw one version, all conditions hold there. */
    private StoredReads live = new StoredReads(null);
    /** Null while the transaction reads the live state. */
    private TimedPin pin;
    private long moveCount;
    private long moveCountAtLastCheck;

    ConsistentReads(final EmbeddedKeyValueStore store, final OptimisticTransaction transaction) {
        this.store = store;
        this.transaction = transaction;
    }

    static TransactionConflictException conflict() {
        return new TransactionConflictException("another write has changed what the transaction read, so it changed nothing; begin it again");
    }

    /** Returns a number that grows with each move. Rows that were fetched before a move, and are no conditions, may be outdated. */
    long moveCount() {
        return moveCount;
    }

    Row row(final EmbeddedTable table, final byte[] key) {
        return read(state -> state.row(table, key), row -> NewRead.of(table, List.of(key), Collections.singletonList(row)));
    }

    List<Row> rows(final EmbeddedTable table, final List<byte[]> keys) {
        return read(state -> state.rows(table, keys), rows -> NewRead.of(table, keys, rows));
    }

    List<Row> leadingRows(final EmbeddedTable table, final List<byte[]> keys) {
        return read(state -> state.leadingRows(table, keys), rows -> NewRead.of(table, keys, rows));
    }

    Page page(final EmbeddedTable table, final KeyRange range) {
        return read(state -> state.page(table, range), page -> NewRead.of(table, range, page));
    }

    /** @param describe gives the conditions under which the read has the same result. */
    private <T> T read(final Function<StoredReads, T> read, final Function<T, NewRead> describe) {
        store.requireOpen();
        boolean canPin = true;
        for (int tries = 0; tries < TRIES_MAX; tries++) {
            final TimedPin held = pin;
            if (held != null) {
                final PinnedReads pinned = held.enter();
                try {
                    if (pinned != null) {
                        return read.apply(new StoredReads(pinned));
                    }
                } catch (final KeyValueException ex) {
                    requireLost(pinned, ex);
                } finally {
                    held.exit();
                }
                close();
            } else if (live.span().isOneVersion()) {
                final T result = read.apply(live);
                if (live.span().isOneVersion()) {
                    return result;
                }
                if (prefersQuery() && moveByQuery(describe.apply(result))) {
                    return result;
                }
            }
            if (tries >= LIVE_TRIES_MAX || isLarge()) {
                // Wait for a version only after the ways that need none have failed, and only once.
                final boolean mayWait = tries >= LIVE_TRIES_MAX;
                if (canPin && moveToPin(mayWait)) {
                    continue;
                }
                canPin = !mayWait;
                final T result = read.apply(live);
                if (moveByQuery(describe.apply(result))) {
                    return result;
                }
            }
            moveByReadingAgain();
        }
        throw new KeyValueException(ReplyStatus.UNAVAILABLE,
            "other writes keep coming between the transaction's reads, and no version can be pinned for it; read again, or read fewer rows in it");
    }

    /** Leaves a pinned version that cannot read a table, which may have been created since. If that has another cause, the next read reports it. */
    void onFirstUse(final EmbeddedTable table) {
        final TimedPin held = pin;
        if (held == null) {
            return;
        }
        final PinnedReads pinned = held.enter();
        try {
            if (pinned != null) {
                pinned.pageKeys(table.id(), KeyRange.all().atMost(1));
            }
        } catch (final KeyValueException unreadable) {
            close();
        } finally {
            held.exit();
        }
    }

    /** A lookup discards some of its reads before its check stands in for them, so a move during the lookup has validated neither. */
    void onCheckExtended() {
        if (moveCount != moveCountAtLastCheck) {
            final boolean hasMoved = prefersQuery() && moveByQuery(NewRead.NONE);
            require(hasMoved || read(transaction::checksHoldIn, holds -> NewRead.NONE));
            moveCountAtLastCheck = moveCount;
        }
    }

    /** Beside a writer, two queries rarely see one version, so reading again would end in a pin. Reads on the caller's thread are quick enough. */
    private boolean prefersQuery() {
        return pin == null && !live.span().isLocal() && !isLarge();
    }

    private boolean isLarge() {
        return transaction.conditionCount() > LIVE_CONDITIONS_MAX;
    }

    private boolean moveByQuery(final NewRead newRead) {
        final long index = ReadValidation.findVersion(store, transaction, newRead);
        if (index == ReadSpan.UNKNOWN) {
            return false;
        }
        moveCount++;
        live = new StoredReads(null);
        live.span().add(index);
        return true;
    }

    private void moveByReadingAgain() {
        final StoredReads later = new StoredReads(null);
        require(transaction.holdsIn(later));
        moveCount++;
        live = later;
    }

    /** Returns false if no version can be pinned. */
    private boolean moveToPin(final boolean mayWait) {
        final PinnedReads pinned = store.tryPinForOpenTransaction(mayWait);
        if (pinned == null) {
            return false;
        }
        pinned.version().failFast();
        moveCount++;
        try {
            final long startNs = System.nanoTime();
            require(transaction.holdsIn(new StoredReads(pinned)));
            pin = new TimedPin(pinned, Math.min(PIN_MAX_NS, Math.max(PIN_MIN_NS, PIN_TIME_PER_MOVE_TIME * (System.nanoTime() - startNs))));
            store.closeWithStore(pin);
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
    private static void requireLost(final PinnedReads pinned, final KeyValueException failure) {
        if (pinned.versionFailure() == null) {
            throw failure;
        }
    }

    private void require(final boolean holds) {
        if (!holds) {
            throw transaction.abort(conflict());
        }
    }

    /** Releases the pinned version, if there is one. A later read moves to the newest state. */
    @Override
    public void close() {
        CloseHelper.close(pin);
        pin = null;
    }
}
