package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.ValueView;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * The tables that have a record or get notes (docs/formats/indexes.md). It only caches rows of the state, so a restored replica decides as the others
 * do. Only the tables that were reported as changed are read again. Owned by the Applier thread, except for {@link #reservedIds}.
 */
final class IndexedTables {
    private static final int[] NONE = new int[0];

    private final UserTables tables;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[IndexKeys.HEADER_BYTES]);
    private final Int2ObjectHashMap<IndexedTable> byId = new Int2ObjectHashMap<>();
    private final IntArrayList changedIds = new IntArrayList();
    /** The table of the indexes, or null if there is none. */
    private BTree indexes;
    /** The keys of {@link #byId}, ascending; null until the first command. */
    private volatile int[] reservedIds;
    private boolean areAllChanged;
    /** True if a refresh is due, even one that finds no table to read. */
    private boolean isOutdated;
    private long refreshCount;
    private int uniqueCount;

    IndexedTables(final UserTables tables) {
        this.tables = tables;
        findIndexes();
        reservedIds = isOutdated ? null : NONE;
    }

    private void findIndexes() {
        final int tableId = tables.userTableId(IndexKeys.TABLE_NAME);
        final BTree found = tableId < 0 ? null : tables.tree(tableId);
        areAllChanged |= found != indexes;
        isOutdated |= areAllChanged;
        indexes = found;
    }

    BTree indexes() {
        return indexes;
    }

    /** Returns null while they are unknown. Any thread may call this. */
    int[] reservedIds() {
        return reservedIds;
    }

    /** Returns null for a table without indexes. */
    IndexedTable find(final int tableId) {
        return indexes == null ? null : byId.get(tableId);
    }

    boolean isIndexes(final int tableId) {
        return indexes != null && tableId == indexes.tableId();
    }

    /** Returns true if a table whose record lists an index has an id from {@code first} to {@code last}. */
    boolean hasGuarded(final long first, final long last) {
        final int[] ids = reservedIds;
        final int found = first > Integer.MAX_VALUE ? ids.length : Arrays.binarySearch(ids, (int)first);
        for (int i = found < 0 ? ~found : found; i < ids.length && ids[i] <= last; i++) {
            if (byId.get(ids[i]).isGuarded) {
                return true;
            }
        }
        return false;
    }

    boolean hasUnique() {
        return uniqueCount > 0;
    }

    long refreshCount() {
        return refreshCount;
    }

    /** Call it when a table's record or the header of its list 0 may have changed. */
    void onChanged(final int tableId) {
        changedIds.addInt(tableId);
        isOutdated = true;
    }

    /** Call it when a range of the table of the indexes was deleted. An empty bound leaves that end open. */
    void onRangeDeleted(final Bytes from, final Bytes to) {
        final long first = leadingInt(from);
        final long last = to.isEmpty() ? Long.MAX_VALUE : leadingInt(to);
        for (final int tableId : reservedIds) {
            if (tableId >= first && tableId <= last) {
                changedIds.addInt(tableId);
            }
        }
        isOutdated = true;
    }

    /** Returns the first four bytes of a bound as an unsigned number, with zeros for those that it lacks. */
    static long leadingInt(final Bytes bound) {
        long number = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            number = number << Byte.SIZE | (i < bound.length() ? bound.buffer().getByte(bound.offset() + i) & 0xFF : 0);
        }
        return number;
    }

    void onCreatedOrDropped(final int tableId) {
        findIndexes();
        if (indexes != null) {
            onChanged(tableId);
        }
    }

    void refresh() {
        if (isOutdated) {
            readChanged();
        }
    }

    private void readChanged() {
        final int[] before = reservedIds;
        boolean haveIdsChanged = areAllChanged;
        if (areAllChanged) {
            byId.clear();
            uniqueCount = 0;
            changedIds.addInt(KeyValueCommands.DEFAULT_TABLE);
            tables.forEachNamed((tableId, name, size) -> changedIds.addInt(tableId));
        }
        for (int i = 0; i < changedIds.size() && indexes != null; i++) {
            haveIdsChanged |= read(changedIds.getInt(i));
        }
        if (haveIdsChanged) {
            reservedIds = areAllChanged || changedIds.size() > 1 ? sortedIds() : toggled(before, changedIds.getInt(0));
        }
        changedIds.clear();
        areAllChanged = false;
        isOutdated = false;
        refreshCount++;
    }

    private int[] sortedIds() {
        return byId.values().stream().mapToInt(table -> table.id).sorted().toArray();
    }

    /** Returns a copy of ascending ids with one added, or removed if it is among them. */
    private static int[] toggled(final int[] ids, final int id) {
        final int slot = Arrays.binarySearch(ids, id);
        final int[] copy = Arrays.copyOf(ids, slot < 0 ? ids.length + 1 : ids.length - 1);
        if (slot < 0) {
            System.arraycopy(ids, ~slot, copy, ~slot + 1, ids.length - ~slot);
            copy[~slot] = id;
        } else {
            System.arraycopy(ids, slot + 1, copy, slot, copy.length - slot);
        }
        return copy;
    }

    /** Returns true if the table has entered or left the cache. */
    private boolean read(final int tableId) {
        final IndexedTable before = byId.remove(tableId);
        uniqueCount -= before != null && before.isUnique ? 1 : 0;
        if (tables.tree(tableId) == null || tableId == indexes.tableId()) {
            return before != null;
        }
        final boolean isNoted = hasLastingRow(tableId, IndexKeys.HEADER_BYTES);
        final boolean hasRecord = hasLastingRow(tableId, IndexKeys.RECORD_BYTES);
        if (!isNoted && !hasRecord) {
            return before != null;
        }
        final IndexedTable table = new IndexedTable(tableId);
        table.isNoted = isNoted;
        final String record = hasRecord ? viewedText() : "";
        if (isRecordOf(record, tableId)) {
            table.isUnique = IndexKeys.enforcesUniqueness(record);
            table.isGuarded = IndexKeys.listsIndexes(record);
        }
        uniqueCount += table.isUnique ? 1 : 0;
        byId.put(tableId, table);
        return before == null;
    }

    private String viewedText() {
        final byte[] text = new byte[view.length() - StoredValue.PLAIN_HEADER];
        view.copyTo(StoredValue.PLAIN_HEADER, new UnsafeBuffer(text), 0, text.length);
        return new String(text, US_ASCII);
    }

    /** A record counts only if it names its table, because an import of an old export may have stored it under the id of another. */
    boolean isRecordOf(final String record, final int tableId) {
        final String[] head = record.split(" ", 3);
        return head.length == 3 && "1".equals(head[0]) && tables.userTableId(head[1]) == tableId;
    }

    /** A row with an expiry does not count, so that evictions cannot outdate the cached tables. */
    private boolean hasLastingRow(final int tableId, final int keyLength) {
        key.putInt(0, tableId, BIG_ENDIAN);
        return indexes.find(key, 0, keyLength, view) && view.head().getByte(0) == StoredValue.PLAIN;
    }
}
