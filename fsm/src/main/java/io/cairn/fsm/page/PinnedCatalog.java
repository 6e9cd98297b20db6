package io.cairn.fsm.page;

import org.agrona.UnsafeApi;
import org.agrona.collections.Int2ObjectHashMap;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Finds the tables of a pinned root, in a time that does not depend on their number. Any number of threads may use it, also while another releases
 * the pin.
 *
 * <p>Versions with the same tables share one list of names. Table ids are never reused, so two versions have the same tables if they agree in the
 * next id and in the number of tables.
 *
 * @hidden
 */
public final class PinnedCatalog {
    private final Pin pin;
    private final OptimisticTree tree;
    private final Names names;

    /** The maps are never changed once this is shared. */
    record Names(int nextTableId, long entryCount, Map<String, Integer> ids, Int2ObjectHashMap<String> byId) {
    }

    /** The pin must stay held during this call, and must not be acquired again afterwards. */
    PinnedCatalog(final TableCatalog live, final Pin pin) {
        this.pin = pin;
        final int rootPageId = pin.root().catalogRoot();
        tree = OptimisticTree.pinned(pin, rootPageId);
        final byte[] first = entry(0);
        final int nextTableId = first == null ? 1 : intAt(first, TableCatalog.NEXT_ID_OFFSET);
        final long entryCount = TreeReader.size(pin.arena(), rootPageId);
        final Names shared = live.pinnedNames;
        if (shared != null && shared.nextTableId == nextTableId && shared.entryCount == entryCount) {
            names = shared;
            return;
        }
        final Names read = new Names(nextTableId, entryCount, new HashMap<>(), new Int2ObjectHashMap<>());
        new ReadTables(pin.arena(), live).wrap(pin).forEachName((name, tableId) -> {
            read.ids.put(name, tableId);
            read.byId.put(tableId, name);
        });
        names = read;
        live.pinnedNames = read;
    }

    /** Returns the id of the named table, or -1 if it does not exist. */
    public int tableId(final String name) {
        return names.ids.getOrDefault(name, -1);
    }

    /** Returns the name of a table, or null if it does not exist. */
    public String name(final int tableId) {
        return names.byId.get(tableId);
    }

    /** Returns a reader of a table, whose reads conflict only once the pin is released. Returns null then, or if the table does not exist. */
    public OptimisticTree tree(final int tableId) {
        final byte[] entry = tableId <= 0 ? null : entry(tableId);
        return entry == null ? null : OptimisticTree.pinned(pin, intAt(entry, TableCatalog.ROOT_OFFSET));
    }

    private byte[] entry(final int tableId) {
        final byte[] key = new byte[TableCatalog.KEY_LENGTH];
        UnsafeApi.putInt(key, Bytes.ARRAY_BASE, Integer.reverseBytes(tableId));
        final int guard = tree.memory.enter();
        try {
            final long entry = tree.find(OptimisticTree.PINNED, key);
            return entry < 0 ? null : tree.value(OptimisticTree.PINNED, entry, 0);
        } finally {
            tree.memory.exit(guard);
        }
    }

    private static int intAt(final byte[] value, final int offset) {
        return UnsafeApi.getInt(value, Bytes.ARRAY_BASE + Objects.checkFromIndexSize(offset, Integer.BYTES, value.length));
    }
}
