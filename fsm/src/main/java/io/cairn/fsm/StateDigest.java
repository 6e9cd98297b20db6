package io.cairn.fsm;

import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.kv.UserTables;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ReadTables;
import io.cairn.fsm.page.ValueView;
import io.cairn.fsm.session.SessionRows;
import io.cairn.fsm.session.SessionTable;
import io.cairn.fsm.state.ContentHash;
import org.agrona.DirectBuffer;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Computes a 64-bit hash of the logical content of a state, independent of its page layout. The digest covers each user table's name and its keys,
 * values and expiry times in key order. It can optionally include the system tables for sessions and configuration.
 *
 * <p>Keys that have expired at the digest's log time are excluded, even if they have not been evicted yet. The expiry index is excluded too, because
 * it is derived from the values. The hashes of the tables are summed, so the order in which the tables were created does not matter.
 *
 * @hidden
 */
public final class StateDigest {
    /** The fixed cost of hashing a row, expressed in bytes for the work budget of {@link #doWork}. */
    private static final int ROW_BYTES = 32;

    private final ContentHash hash = new ContentHash();
    private final ValueView view = new ValueView();
    private final ReadTables tables;
    private final long logTimeMs;
    private final boolean isRaw;
    private final IntArrayList tableIds = new IntArrayList();
    private final List<String> names = new ArrayList<>();
    private int tableIndex = -1;
    private BTreeCursor cursor;
    private boolean isOnRow;
    private boolean isUserTable;
    /**
     * True if the current table's row for the feature level and machine version is skipped. Upgrading Cairn adds that row, and must not change the
     * digest.
     */
    private boolean skipsVersionsRow;
    private long rows;
    private long sum;

    private StateDigest(final ReadTables tables, final long logTimeMs, final boolean isRaw, final Predicate<String> counts) {
        this.tables = tables;
        this.logTimeMs = logTimeMs;
        this.isRaw = isRaw;
        tables.forEach((tableId, name, size) -> {
            if (counts.test(name)) {
                tableIds.addInt(tableId);
                names.add(name);
            }
        });
        nextTable();
    }

    /**
     * Starts a digest of the raw bytes of all tables, for comparing replicas at the same log index. Call {@link #doWork} until {@link #isDone()} is
     * true.
     *
     * @param tables the tables of a state that must stay pinned until the digest is done.
     */
    public static StateDigest begin(final ReadTables tables) {
        return new StateDigest(tables, 0, true, name -> true);
    }

    private long complete() {
        doWork(Long.MAX_VALUE);
        return value();
    }

    /**
     * Computes the digest of a pinned key-value state. Any thread that holds the pin may call this. Allocates a few flyweights.
     *
     * @param logTimeMs the log time of the last entry applied to the state.
     * @param includeSystem whether to include sessions and configuration.
     */
    public static long of(final ReadTables tables, final long logTimeMs, final boolean includeSystem) {
        return new StateDigest(
            tables, logTimeMs, false,
            name -> !UserTables.isReserved(name) || includeSystem && !KeyValueStateMachine.EXPIRIES_TABLE_NAME.equals(name)).complete();
    }

    /**
     * Computes the digest of a custom state machine's tables from an open view. Table names, keys and values are hashed as opaque bytes, and sessions
     * are excluded.
     *
     * @return the digest, or 0 if there are no tables to hash.
     */
    public static long ofBytes(final ReadView view) {
        return new StateDigest(view.tables(), 0, true, name -> !SessionTable.TABLE_NAME.equals(name)).complete();
    }

    /**
     * Computes the digest of the key-value state in an open read view.
     *
     * @param includeSystem whether to include sessions and configuration.
     */
    public static long of(final ReadView view, final boolean includeSystem) {
        return of(view.tables(), view.logTimeMs(), includeSystem);
    }

    /**
     * Hashes approximately {@code bytes} more bytes of the state.
     *
     * @return the approximate number of bytes processed, or 0 if the digest is already complete.
     */
    public long doWork(final long bytes) {
        long done = 0;
        while (done < bytes && !isDone()) {
            if (isOnRow) {
                done += addRow();
                isOnRow = cursor.next();
            } else {
                endTable();
                nextTable();
            }
        }
        return done;
    }

    /** Returns true once the entire state has been hashed and {@link #value()} is available. */
    public boolean isDone() {
        return tableIndex == tableIds.size();
    }

    /**
     * Returns the 64-bit digest.
     *
     * @throws IllegalStateException if the digest is not complete yet.
     */
    public long value() {
        if (!isDone()) {
            throw new IllegalStateException("the digest is not computed yet");
        }
        return sum;
    }

    private void nextTable() {
        tableIndex++;
        if (isDone()) {
            return;
        }
        hash.reset();
        final DirectBuffer nameBytes = new UnsafeBuffer(names.get(tableIndex).getBytes(UTF_8));
        hash.add(nameBytes, 0, nameBytes.capacity());
        hash.endField();
        rows = 0;
        isUserTable = !isRaw && !UserTables.isReserved(names.get(tableIndex));
        skipsVersionsRow = !isRaw && SessionTable.TABLE_NAME.equals(names.get(tableIndex));
        cursor = tables.table(tableIds.getInt(tableIndex)).cursor();
        isOnRow = cursor.seekFirst();
    }

    private void endTable() {
        hash.add(rows);
        sum += hash.value();
    }

    private long addRow() {
        cursor.value(view);
        final long bytes = ROW_BYTES + (long)view.length();
        if (skipsVersionsRow && cursor.key().getByte(0) == SessionRows.VERSIONS) {
            return bytes;
        }
        int skip = 0;
        if (isUserTable) {
            if (StoredValue.isExpired(view.head(), 0, logTimeMs)) {
                return bytes;
            }
            hash.add(StoredValue.expiryMs(view.head(), 0));
            skip = StoredValue.headerLength(view.head(), 0);
        }
        rows++;
        hash.add(cursor.key(), 0, cursor.keyLength());
        hash.endField();
        do {
            final DirectBuffer piece = view.piece();
            hash.add(piece, skip, piece.capacity() - skip);
            skip = 0;
        } while (view.nextPiece());
        hash.endField();
        return bytes;
    }
}
