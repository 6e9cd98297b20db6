package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.ValueView;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * Notes the keys of indexed tables that are set without their index entries, and knows which tables refuse such writes (docs/decisions/indexes.md).
 * Its fields only cache rows of the state, so a restored replica decides as the others do. Owned by the Applier thread, except for {@link #mayNote}.
 */
public final class IndexNotes {
    private static final int ABSENT = ConditionType.ABSENT.value();
    private static final int[] NONE = new int[0];

    private final UserTables tables;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer noteKey = new UnsafeBuffer(new byte[Limits.KEY_BYTES_MAX]);
    /** The stored value of a confirmed header. Its first byte alone is the empty value of a note. */
    private final UnsafeBuffer confirmed = new UnsafeBuffer(new byte[] {StoredValue.PLAIN, IndexKeys.CONFIRMED});
    /** The table of the indexes, or null if there is none. */
    private BTree indexes;
    /** The ids of the tables that get notes, ascending. They change only between commands. */
    private int[] noted = NONE;
    /** For each of {@link #noted}, the log index of the last batch that had its marker. */
    private long[] markedAt = new long[0];
    /** The ids of the tables that get notes or have a record, ascending; null until the first command. Any thread reads it. */
    private volatile int[] reserved;
    private UniqueTables unique = UniqueTables.NONE;
    /** True if the state may differ from the fields above. */
    private boolean isOutdated;

    public IndexNotes(final UserTables tables) {
        this.tables = tables;
        findIndexes();
        isOutdated = indexes != null;
        reserved = isOutdated ? null : NONE;
    }

    private void findIndexes() {
        final int tableId = tables.userTableId(IndexKeys.TABLE_NAME);
        indexes = tableId < 0 ? null : tables.tree(tableId);
    }

    public boolean mayNoteAny() {
        final int[] ids = reserved;
        return ids == null || ids.length > 0;
    }

    /** Returns true if a put that is logged now needs space for a note. */
    public boolean mayNote(final int tableId) {
        final int[] ids = reserved;
        return ids == null || Arrays.binarySearch(ids, tableId) >= 0;
    }

    /** Returns false if {@link #onSet} does nothing for this table. */
    public boolean watches(final int tableId) {
        return isIndexes(tableId) || Arrays.binarySearch(noted, tableId) >= 0;
    }

    private boolean isIndexes(final int tableId) {
        return indexes != null && tableId == indexes.tableId();
    }

    /** Returns true if a command must be refused, because it bypasses a unique index. */
    public boolean refuses(final int templateId, final CommandReader command, final LogEntry entry) {
        return indexes != null && ReplayRules.refusesUncheckedPuts(entry.featureLevel()) &&
            unique.isBypassedBy(templateId, command, indexes.tableId());
    }

    /** Call it after all operations of a batch. Any earlier, a note could replace a number that an increment of the batch was checked against. */
    public void onBatch(final BatchReader batch, final LogEntry entry) {
        if (indexes == null) {
            return;
        }
        findMarkers(batch, entry);
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            if (batch.kind() == BatchReader.PUT || batch.kind() == BatchReader.INCREMENT) {
                onSet(batch.tableId(), batch.key(), entry);
            } else if (batch.kind() == BatchReader.DELETE) {
                onDeleted(batch.tableId(), batch.key());
            } else {
                onRangeDeleted(batch.tableId());
            }
        }
    }

    private void findMarkers(final BatchReader batch, final LogEntry entry) {
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            final int slot = Arrays.binarySearch(noted, markedTableId(batch, indexes.tableId()));
            if (slot >= 0) {
                markedAt[slot] = entry.index();
            }
        }
    }

    /** Returns the id of the table whose marker is the current condition of a batch, or -1. */
    static int markedTableId(final BatchReader batch, final int indexesId) {
        final Bytes key = batch.key();
        return batch.kind() == ABSENT && batch.tableId() == indexesId && isMarker(key) ? key.buffer().getInt(key.offset(), BIG_ENDIAN) : -1;
    }

    /** Call it after a key got a value. */
    public void onSet(final int tableId, final Bytes key, final LogEntry entry) {
        if (!watches(tableId)) {
            return;
        }
        isOutdated |= isCached(tableId, key);
        if (!ReplayRules.notesUnindexedWrites(entry.featureLevel())) {
            return;
        }
        if (isIndexes(tableId)) {
            if (isFirstHeader(key)) {
                indexes.put(key.buffer(), key.offset(), key.length(), confirmed, 0, confirmed.capacity());
            }
        } else if (markedAt[Arrays.binarySearch(noted, tableId)] != entry.index()) {
            final int length = Math.min(key.length(), IndexKeys.NOTED_KEY_BYTES_MAX);
            noteKey.putInt(0, tableId, BIG_ENDIAN);
            noteKey.putBytes(IndexKeys.HEADER_BYTES, key.buffer(), key.offset(), length);
            indexes.put(noteKey, 0, IndexKeys.HEADER_BYTES + length, confirmed, 0, StoredValue.PLAIN_HEADER);
        }
    }

    public void onDeleted(final int tableId, final Bytes key) {
        isOutdated |= isCached(tableId, key);
    }

    public void onRangeDeleted(final int tableId) {
        isOutdated |= isIndexes(tableId);
    }

    private boolean isCached(final int tableId, final Bytes key) {
        return isIndexes(tableId) && (key.length() == IndexKeys.RECORD_BYTES || isFirstHeader(key));
    }

    public void onTableCreatedOrDropped() {
        isOutdated |= indexes != null;
        findIndexes();
    }

    /** Call it before and after each command. */
    public void refresh() {
        if (isOutdated) {
            readTables();
        }
    }

    private void readTables() {
        final IntArrayList all = new IntArrayList();
        if (indexes != null) {
            all.addInt(KeyValueCommands.DEFAULT_TABLE);
            tables.forEachNamed((tableId, name, size) -> all.addInt(tableId));
            all.removeInt(indexes.tableId());
        }
        final int[] ids = all.toIntArray();
        Arrays.sort(ids);
        noted = Arrays.stream(ids).filter(id -> hasLastingRow(id, IndexKeys.HEADER_BYTES)).toArray();
        markedAt = new long[noted.length];
        reserved = Arrays.stream(ids).filter(id -> Arrays.binarySearch(noted, id) >= 0 || hasLastingRow(id, IndexKeys.RECORD_BYTES)).toArray();
        unique = new UniqueTables(Arrays.stream(reserved).filter(this::enforcesUniqueness).toArray());
        isOutdated = false;
    }

    /** A record counts only if it names its table, because an import of an old export may have stored it under the id of another. */
    private boolean enforcesUniqueness(final int tableId) {
        if (!hasLastingRow(tableId, IndexKeys.RECORD_BYTES)) {
            return false;
        }
        final byte[] text = new byte[view.length() - StoredValue.PLAIN_HEADER];
        view.copyTo(StoredValue.PLAIN_HEADER, new UnsafeBuffer(text), 0, text.length);
        final String record = new String(text, US_ASCII);
        final String[] head = record.split(" ", 3);
        return head.length == 3 && "1".equals(head[0]) && tables.userTableId(head[1]) == tableId && IndexKeys.enforcesUniqueness(record);
    }

    /** A row with an expiry does not count, so that evictions cannot outdate the cached tables. */
    private boolean hasLastingRow(final int tableId, final int keyLength) {
        noteKey.putInt(0, tableId, BIG_ENDIAN);
        return indexes.find(noteKey, 0, keyLength, view) && view.head().getByte(0) == StoredValue.PLAIN;
    }

    private static boolean isMarker(final Bytes key) {
        return key.length() == IndexKeys.MARKER_BYTES && key.buffer().getInt(key.offset() + IndexKeys.RECORD_BYTES) == 0;
    }

    private static boolean isFirstHeader(final Bytes key) {
        return key.length() == IndexKeys.HEADER_BYTES && key.buffer().getLong(key.offset() + IndexKeys.RECORD_BYTES) == 0;
    }
}
