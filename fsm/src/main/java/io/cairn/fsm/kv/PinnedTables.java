package io.cairn.fsm.kv;

import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PinnedCatalog;
import io.cairn.fsm.page.ReadTables;
import io.cairn.fsm.page.ReadTree;
import io.cairn.fsm.page.TableConsumer;
import org.agrona.collections.Int2ObjectHashMap;

/** Provides read access to the user tables of a pinned state. Only one thread may use it at a time. */
public final class PinnedTables implements ReadTableSource {
    private final ReadTables tables;
    private final PinnedCatalog catalog;
    private final int defaultTableId;
    private final Int2ObjectHashMap<ReadTable> opened = new Int2ObjectHashMap<>();

    public PinnedTables(final ReadTables tables, final PinnedCatalog catalog) {
        this.tables = tables;
        this.catalog = catalog;
        defaultTableId = catalog.tableId(UserTables.DEFAULT_TABLE_NAME);
    }

    /** Returns the id of a user table's tree, given the id that commands use, or -1 if there is no such table. */
    public static int treeId(final PinnedCatalog catalog, final int tableId) {
        if (tableId == KeyValueCommands.DEFAULT_TABLE) {
            return catalog.tableId(UserTables.DEFAULT_TABLE_NAME);
        }
        final String name = catalog.name(tableId);
        return name == null || UserTables.isReserved(name) || UserTables.DEFAULT_TABLE_NAME.equals(name) ? -1 : tableId;
    }

    /** Returns the id that commands use for a user table, or -1 if there is no such table. */
    public static int userTableId(final PinnedCatalog catalog, final String name) {
        if (UserTables.DEFAULT_TABLE_NAME.equals(name)) {
            return KeyValueCommands.DEFAULT_TABLE;
        }
        return UserTables.isReserved(name) ? -1 : catalog.tableId(name);
    }

    public ReadTables tables() {
        return tables;
    }

    @Override
    public ReadTable readTable(final int tableId) {
        final ReadTable table = opened.get(tableId);
        return table == null ? openTable(tableId) : table;
    }

    @Override
    public BTreeCursor reservedCursor(final String name) {
        final ReadTree tree = tables.table(name);
        return tree == null ? null : tree.cursor();
    }

    @Override
    public int tableIdOfTree(final int treeId) {
        return treeId == defaultTableId ? KeyValueCommands.DEFAULT_TABLE : treeId;
    }

    @Override
    public int treeIdOfTable(final int tableId) {
        return tableId == KeyValueCommands.DEFAULT_TABLE ? defaultTableId : tableId;
    }

    @Override
    public int userTableId(final String name) {
        return userTableId(catalog, name);
    }

    @Override
    public void forEachNamed(final TableConsumer consumer) {
        tables.forEach((tableId, name, size) -> {
            if (!UserTables.isReserved(name) && tableId != defaultTableId) {
                consumer.onTable(tableId, name, size);
            }
        });
    }

    private ReadTable openTable(final int tableId) {
        final ReadTree tree = tables.table(treeId(catalog, tableId));
        if (tree == null) {
            return null;
        }
        final ReadTable table = new ReadTable(tree);
        opened.put(tableId, table);
        return table;
    }
}
