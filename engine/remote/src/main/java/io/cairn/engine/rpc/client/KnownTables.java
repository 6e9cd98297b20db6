package io.cairn.engine.rpc.client;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.DirectBuffer;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.function.IntPredicate;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Keeps the table ids that a client has given to its application from reaching other tables after the cluster was restored or rebuilt. Requests name
 * a table only by its id, which is never reused within a history, but may be any table's in the next. Thread-safe.
 *
 * <ol>
 * <li>Every reply passes through {@link #onReply}, which records each table id in it, with its name and the history.
 * <li>A request with a recorded id goes to another history only after a {@link #lookup} has <i>confirmed</i> that the name has that id there too.
 * Otherwise it fails with {@code UNKNOWN_TABLE}. That is not remembered, because an import may be about to create the table.
 * <li>An id keeps its name for as long as the client lives, also if its table is dropped, because a batch may hold it. If a later history has that
 * id for another table, this client cannot open that table.
 * </ol>
 *
 * <p>A client that has met only one history takes no lock for a request, and does not decode it.
 */
public final class KnownTables {
    /** Returned instead of a table id if there is none. */
    static final int NONE = TableReferences.NONE;

    private static final long NO_HISTORY = -1;
    private static final long SEVERAL_HISTORIES = -2;

    private final Int2ObjectHashMap<Table> tables = new Int2ObjectHashMap<>();
    private final TableReferences references = new TableReferences();
    private final IntPredicate isUnconfirmed = tableId -> unconfirmedName(tableId, this.searchedHistoryId) != null;
    /** The history that all ids have come from, or one of the two constants. */
    private volatile long soleHistoryId = NO_HISTORY;
    private long searchedHistoryId;

    /** The first history is kept beside the latest, because a pinned version or a stream may still read from it. */
    private record Table(String name, long firstHistoryId, long lastHistoryId) {
        boolean isConfirmedIn(final long historyId) {
            return historyId == firstHistoryId || historyId == lastHistoryId;
        }
    }

    KnownTables() {
    }

    /** Returns true if every recorded id is known to be good in this history. */
    boolean areAllFrom(final long historyId) {
        final long sole = soleHistoryId;
        return sole == historyId || sole == NO_HISTORY;
    }

    /** Returns the name for which an id was given out, if that has yet to be confirmed in this history. Otherwise returns null. */
    public String unconfirmedName(final int tableId, final long historyId) {
        if (areAllFrom(historyId)) {
            return null;
        }
        synchronized (this) {
            final Table table = tables.get(tableId);
            return table == null || table.isConfirmedIn(historyId) ? null : table.name();
        }
    }

    /** Returns the first id in a command or query that has yet to be confirmed in this history, or {@link #NONE}. */
    int findUnconfirmed(final DirectBuffer request, final int offset, final int length, final long historyId) {
        if (areAllFrom(historyId)) {
            return NONE;
        }
        synchronized (this) {
            searchedHistoryId = historyId;
            return references.find(request, offset, length, isUnconfirmed);
        }
    }

    /** Returns the query whose reply {@link #confirm} takes, for an id that {@link #findUnconfirmed} has returned. */
    synchronized byte[] lookup(final int tableId) {
        final byte[] name = tables.get(tableId).name().getBytes(StandardCharsets.US_ASCII);
        final byte[] query = new byte[KeyValueCommands.lengthBound(name.length)];
        return Arrays.copyOf(query, new KeyValueCommands().encodeTableByName(new UnsafeBuffer(query), 0, new UnsafeBuffer(name), 0, name.length));
    }

    /** Takes the reply to a {@link #lookup}. Returns {@code OK} if it confirms the id, or else the status with which a request for it fails. */
    synchronized int confirm(final int tableId, final long historyId, final int status, final Bytes reply) {
        if (status < 0) {
            return status;
        }
        if (status != ApplyStatus.OK || reply.length() != Integer.BYTES || reply.buffer().getInt(reply.offset(), LITTLE_ENDIAN) != tableId) {
            return ApplyStatus.UNKNOWN_TABLE;
        }
        record(tableId, tables.get(tableId).name(), historyId);
        return ApplyStatus.OK;
    }

    /**
     * Records the table ids in a reply, if it has any. A list is passed on in spite of a conflict, because most callers want only its names. The id
     * keeps its old name, so no request can use it.
     *
     * @return the status to pass on: the given one, or {@link ReplyStatus#TABLE_ID_CONFLICT} if the application must not get the id.
     */
    int onReply(final DirectBuffer request, final int offset, final int length, final int status, final Bytes reply, final long historyId) {
        if (status != ApplyStatus.OK && status != ApplyStatus.TABLE_EXISTS || !TableReferences.asksForIds(request, offset, length)) {
            return status;
        }
        synchronized (this) {
            boolean hasConflict = false;
            for (final Map.Entry<Integer, String> table : references.names(request, offset, length, reply).entrySet()) {
                hasConflict |= table.getKey() != KeyValueCommands.DEFAULT_TABLE && !record(table.getKey(), table.getValue(), historyId);
            }
            final boolean isList = reply.length() != Integer.BYTES;
            return hasConflict && !isList ? ReplyStatus.TABLE_ID_CONFLICT : status;
        }
    }

    /** Returns false if another history has given this client the id for another table. */
    private boolean record(final int tableId, final String name, final long historyId) {
        final Table known = tables.get(tableId);
        if (known != null && !known.name().equals(name)) {
            // Within one history, only a custom state machine whose messages resemble these answers like that.
            return known.isConfirmedIn(historyId);
        }
        if (known == null || !known.isConfirmedIn(historyId)) {
            tables.put(tableId, new Table(name, known == null ? historyId : known.firstHistoryId(), historyId));
            soleHistoryId = areAllFrom(historyId) ? historyId : SEVERAL_HISTORIES;
        }
        return true;
    }
}
