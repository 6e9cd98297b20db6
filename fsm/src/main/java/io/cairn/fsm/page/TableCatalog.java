package io.cairn.fsm.page;

import io.cairn.fsm.trace.ChangeGate;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * The B-tree that lists all tables. It maps a table id (i32, big-endian so that ids sort numerically) to {@code root page id i32 | next table id i32
 * | name}. The entry with id 0 is not a table: it stores the id of the next table to be created, so that ids are never reused. Owned by the writer
 * thread.
 */
final class TableCatalog {
    static final int KEY_LENGTH = 4;
    static final int ROOT_OFFSET = 0;
    static final int NEXT_ID_OFFSET = 4;
    static final int NAME_OFFSET = 8;

    /** The listener that is notified of writes to any table, or null if there is none. */
    WriteListener listener;
    final ChangeGate gate = new ChangeGate();
    final CurrentRoot current;
    /** The names that a pinned version last needed, or null. Any thread may replace them. */
    volatile PinnedCatalog.Names pinnedNames;

    private final PageArena arena;
    private final BTree tree;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[KEY_LENGTH]);
    /** Never iterated, because its order is not deterministic. */
    private final Map<String, Integer> idsByName = new HashMap<>();
    /** The ids of the existing tables, in ascending order. {@link #tables} has the same order. */
    private int[] ids = new int[8];
    private Table[] tables = new Table[8];
    private int nextTableId = 1;
    private int tableCount;

    /** @param value the table's entry in the catalog. */
    private record Table(BTree tree, String name, UnsafeBuffer value) {
    }

    TableCatalog(final PageArena arena, final int catalogRoot) {
        this.arena = arena;
        current = new CurrentRoot(arena);
        tree = new BTree(arena, null, 0, catalogRoot);
        final BTreeCursor cursor = tree.cursor();
        for (boolean on = cursor.seekFirst(); on; on = cursor.next()) {
            final int tableId = cursor.key().getInt(0, ByteOrder.BIG_ENDIAN);
            final UnsafeBuffer value = new UnsafeBuffer(new byte[cursor.valueLength()]);
            cursor.copyValue(value, 0, value.capacity());
            if (tableId == 0) {
                nextTableId = value.getInt(NEXT_ID_OFFSET, ByteOrder.LITTLE_ENDIAN);
            } else {
                register(tableId, value);
            }
        }
    }

    static int nameLengthMax(final int pageSize) {
        return Math.min(255, PageDescriptor.inlineLengthMax(pageSize) - KEY_LENGTH - NAME_OFFSET);
    }

    static String name(final UnsafeBuffer value) {
        final byte[] name = new byte[value.capacity() - NAME_OFFSET];
        value.getBytes(NAME_OFFSET, name);
        return new String(name, StandardCharsets.UTF_8);
    }

    int rootPageId() {
        return tree.rootPageId();
    }

    int tableCount() {
        return tableCount;
    }

    int tableIdAt(final int position) {
        return ids[Objects.checkIndex(position, tableCount)];
    }

    BTree create(final String name) {
        final byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length == 0 || bytes.length > nameLengthMax(arena.pageSize())) {
            throw new IllegalArgumentException("table name '" + name + "' is not 1 to " + nameLengthMax(arena.pageSize()) + " bytes long");
        }
        if (tableId(name) > 0) {
            throw new IllegalStateException("there is a table '" + name + "' already");
        }
        if (nextTableId == Integer.MAX_VALUE) {
            throw new IllegalStateException("all table ids were given");
        }
        final int tableId = nextTableId++;
        writeNextTableId();
        final UnsafeBuffer value = new UnsafeBuffer(new byte[NAME_OFFSET + bytes.length]);
        value.putInt(ROOT_OFFSET, NULL_PAGE, ByteOrder.LITTLE_ENDIAN);
        value.putBytes(NAME_OFFSET, bytes);
        write(tableId, value);
        register(tableId, value);
        return tables[tableCount - 1].tree;
    }

    /** Creates a table with an id that another replica assigned. The id must be at least {@link #nextTableId()}. */
    void create(final String name, final int tableId) {
        PageStateException.check(tableId >= nextTableId, "table id " + tableId + " was given before");
        nextTableId = tableId;
        create(name);
    }

    int nextTableId() {
        return nextTableId;
    }

    /** Raises the next table id, so that no lower id is ever assigned. */
    void nextTableId(final int tableId) {
        PageStateException.check(tableId >= nextTableId, "the next table id does not go back from " + nextTableId + " to " + tableId);
        if (tableId > nextTableId) {
            nextTableId = tableId;
            writeNextTableId();
        }
    }

    private void writeNextTableId() {
        final UnsafeBuffer next = new UnsafeBuffer(new byte[NAME_OFFSET]);
        next.putInt(ROOT_OFFSET, NULL_PAGE, ByteOrder.LITTLE_ENDIAN);
        next.putInt(NEXT_ID_OFFSET, nextTableId, ByteOrder.LITTLE_ENDIAN);
        write(0, next);
    }

    boolean drop(final String name) {
        final int tableId = tableId(name);
        if (tableId < 0) {
            return false;
        }
        final int at = positionOf(tableId);
        current.beginChange();
        tables[at].tree.clear();
        key.putInt(0, tableId, ByteOrder.BIG_ENDIAN);
        PageStateException.check(tree.remove(key, 0, KEY_LENGTH), "a table is missing in the catalog");
        idsByName.remove(name);
        tableCount--;
        System.arraycopy(ids, at + 1, ids, at, tableCount - at);
        System.arraycopy(tables, at + 1, tables, at, tableCount - at);
        tables[tableCount] = null;
        return true;
    }

    int tableId(final String name) {
        return idsByName.getOrDefault(name, -1);
    }

    String name(final int tableId) {
        final int at = positionOf(tableId);
        return at < 0 ? null : tables[at].name;
    }

    BTree tree(final int tableId) {
        final int at = positionOf(tableId);
        return at < 0 ? null : tables[at].tree;
    }

    void forEach(final TableConsumer consumer) {
        for (int at = 0; at < tableCount; at++) {
            consumer.onTable(ids[at], tables[at].name, tables[at].tree.size());
        }
    }

    /** Records a table's new root page. This happens immediately, to keep the invariant that no page refers to a page of a newer epoch. */
    void rootMoved(final int tableId, final int rootPageId) {
        final int at = positionOf(tableId);
        if (at < 0) {
            throw new IllegalStateException("table " + tableId + " has been dropped");
        }
        tables[at].value.putInt(ROOT_OFFSET, rootPageId, ByteOrder.LITTLE_ENDIAN);
        write(tableId, tables[at].value);
    }

    private void write(final int tableId, final UnsafeBuffer value) {
        current.beginChange();
        key.putInt(0, tableId, ByteOrder.BIG_ENDIAN);
        tree.put(key, 0, KEY_LENGTH, value, 0, value.capacity());
    }

    private void register(final int tableId, final UnsafeBuffer value) {
        if (tableId >= nextTableId) {
            throw new PageStateException("catalog: table id " + tableId + " is not below the next id " + nextTableId);
        }
        if (tableCount > 0 && tableId <= ids[tableCount - 1]) {
            throw new PageStateException("catalog: table id " + tableId + " follows " + ids[tableCount - 1]);
        }
        if (tableCount == ids.length) {
            ids = Arrays.copyOf(ids, 2 * tableCount);
            tables = Arrays.copyOf(tables, 2 * tableCount);
        }
        ids[tableCount] = tableId;
        tables[tableCount] = new Table(new BTree(arena, this, tableId, value.getInt(ROOT_OFFSET, ByteOrder.LITTLE_ENDIAN)), name(value), value);
        idsByName.putIfAbsent(tables[tableCount].name, tableId);
        tableCount++;
    }

    /**
     * Returns a table's position in the arrays, or a negative number if it does not exist. Ids are never reused and can be sparse, so they cannot
     * serve as array indexes.
     */
    private int positionOf(final int tableId) {
        return Arrays.binarySearch(ids, 0, tableCount, tableId);
    }
}
