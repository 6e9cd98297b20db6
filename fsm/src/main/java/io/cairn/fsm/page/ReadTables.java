package io.cairn.fsm.page;

import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.function.ObjIntConsumer;

/**
 * Provides read-only access to the tables of a pinned root, for as long as the pin is held. Only one thread may use an instance at a time. Create one
 * per reader, and reuse it with {@link #wrap}.
 */
public final class ReadTables {
    private final PageArena arena;
    private final TableCatalog live;
    private final TreeRoot catalogRoot = new TreeRoot();
    private final TreeReader reader;
    private final BTreeCursor cursor;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[TableCatalog.KEY_LENGTH]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[TableCatalog.NAME_OFFSET]);
    private Pin pin;

    ReadTables(final PageArena arena, final TableCatalog live) {
        this.arena = arena;
        this.live = live;
        reader = new TreeReader(arena, catalogRoot);
        cursor = new BTreeCursor(arena, catalogRoot);
    }

    /** Points this instance at the root that a pin holds. The pin must belong to the same arena. */
    public ReadTables wrap(final Pin heldPin) {
        if (!heldPin.isHeld() || heldPin.arena() != arena) {
            throw new IllegalStateException("the pin holds no root of these tables: acquire it first");
        }
        pin = heldPin;
        catalogRoot.set(heldPin.root().catalogRoot(), heldPin);
        return this;
    }

    /** Returns the id of the named table, or -1 if it does not exist. */
    public int tableId(final String name) {
        catalogRoot.checkReadable();
        return new PinnedCatalog(live, pin).tableId(name);
    }

    /** Like {@link #forEach}, but reads no page of the tables themselves. */
    void forEachName(final ObjIntConsumer<String> consumer) {
        for (boolean on = cursor.seekFirst(); on; on = cursor.next()) {
            if (currentTableId() > 0) {
                consumer.accept(currentName(), currentTableId());
            }
        }
    }

    /** Returns a new read-only tree for the table with this id, or null if it does not exist. */
    public ReadTree table(final int tableId) {
        final ReadTree tree = new ReadTree(arena);
        return table(tableId, tree) ? tree : null;
    }

    /** Returns a new read-only tree for the named table, or null if it does not exist. */
    public ReadTree table(final String name) {
        return table(tableId(name));
    }

    /**
     * Points an existing tree at another table, without allocating. If the table does not exist, returns false and leaves the tree unchanged.
     *
     * @param tree a tree previously obtained from this instance.
     */
    public boolean table(final int tableId, final ReadTree tree) {
        key.putInt(0, tableId, ByteOrder.BIG_ENDIAN);
        if (tableId <= 0 || reader.get(key, 0, TableCatalog.KEY_LENGTH, value, 0, value.capacity()) < 0) {
            return false;
        }
        tree.set(value.getInt(TableCatalog.ROOT_OFFSET, ByteOrder.LITTLE_ENDIAN), pin);
        return true;
    }

    /** Passes each table to the consumer, in id order. The consumer may look up tables. */
    public void forEach(final TableConsumer consumer) {
        final ReadTree tree = new ReadTree(arena);
        for (boolean on = cursor.seekFirst(); on; on = cursor.next()) {
            final int tableId = currentTableId();
            if (tableId > 0) {
                cursor.copyValue(value, 0, value.capacity());
                tree.set(value.getInt(TableCatalog.ROOT_OFFSET, ByteOrder.LITTLE_ENDIAN), pin);
                consumer.onTable(tableId, currentName(), tree.size());
                // A lookup by name moves the cursor.
                key.putInt(0, tableId, ByteOrder.BIG_ENDIAN);
                cursor.seek(key, 0, TableCatalog.KEY_LENGTH);
            }
        }
    }

    /** Returns the id that the next new table would get as of this root. All of this root's tables have lower ids. */
    public int nextTableId() {
        key.putInt(0, 0, ByteOrder.BIG_ENDIAN);
        final boolean isNone = reader.get(key, 0, TableCatalog.KEY_LENGTH, value, 0, value.capacity()) < 0;
        return isNone ? 1 : value.getInt(TableCatalog.NEXT_ID_OFFSET, ByteOrder.LITTLE_ENDIAN);
    }

    private int currentTableId() {
        return cursor.key().getInt(0, ByteOrder.BIG_ENDIAN);
    }

    private String currentName() {
        final UnsafeBuffer whole = new UnsafeBuffer(new byte[cursor.valueLength()]);
        cursor.copyValue(whole, 0, whole.capacity());
        return TableCatalog.name(whole);
    }
}
