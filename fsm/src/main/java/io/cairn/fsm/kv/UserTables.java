package io.cairn.fsm.kv;

import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.TableConsumer;
import io.cairn.fsm.page.Tables;
import org.agrona.collections.Int2ObjectHashMap;

/**
 * Provides access to the user tables of the live state. The default table has id 0, and named tables have their {@link Tables} ids. Reserved tables,
 * whose names start with {@code $}, are hidden. Owned by the Applier thread.
 */
public final class UserTables implements ReadTableSource {
    public static final String DEFAULT_TABLE_NAME = "default";
    public static final String EXPIRIES_TABLE_NAME = "$expiries";

    private final Tables tables;
    private final Int2ObjectHashMap<ReadTable> named = new Int2ObjectHashMap<>();
    private final ReadTable defaultTable;

    public UserTables(final Tables tables) {
        this.tables = tables;
        final BTree existing = tables.table(DEFAULT_TABLE_NAME);
        defaultTable = new ReadTable(existing == null ? tables.create(DEFAULT_TABLE_NAME) : existing);
        tables.forEach((tableId, name, size) -> {
            if (!isReserved(name) && tableId != defaultTable.live.tableId()) {
                named.put(tableId, new ReadTable(tables.table(tableId)));
            }
        });
    }

    public static boolean isReserved(final String name) {
        return name.startsWith("$");
    }

    /** Returns the tree for a table id as commands use it (0 for the default table), or null if there is no such table. */
    public BTree tree(final int tableId) {
        if (tableId == KeyValueCommands.DEFAULT_TABLE) {
            return defaultTable.live;
        }
        final ReadTable table = named.get(tableId);
        return table == null ? null : table.live;
    }

    /**
     * Returns the user table with the given {@link BTree#tableId()}, which is the id that the expiry index stores, or null if the table was dropped.
     */
    BTree treeById(final int treeId) {
        return treeId == defaultTable.live.tableId() ? defaultTable.live : tree(treeId);
    }

    /** Returns the table id that commands use for a tree, which is 0 for the default table. */
    int idOf(final BTree tree) {
        return tableIdOfTree(tree.tableId());
    }

    @Override
    public ReadTable readTable(final int tableId) {
        return tableId == KeyValueCommands.DEFAULT_TABLE ? defaultTable : named.get(tableId);
    }

    @Override
    public BTreeCursor reservedCursor(final String name) {
        final BTree tree = tables.table(name);
        return tree == null ? null : tree.cursor();
    }

    @Override
    public int tableIdOfTree(final int treeId) {
        return treeId == defaultTable.live.tableId() ? KeyValueCommands.DEFAULT_TABLE : treeId;
    }

    @Override
    public int treeIdOfTable(final int tableId) {
        return tableId == KeyValueCommands.DEFAULT_TABLE ? defaultTable.live.tableId() : tableId;
    }

    @Override
    public int userTableId(final String name) {
        if (DEFAULT_TABLE_NAME.equals(name)) {
            return KeyValueCommands.DEFAULT_TABLE;
        }
        return isReserved(name) ? -1 : tables.tableId(name);
    }

    @Override
    public void forEachNamed(final TableConsumer consumer) {
        tables.forEach((tableId, name, size) -> {
            if (named.containsKey(tableId)) {
                consumer.onTable(tableId, name, size);
            }
        });
    }

    /** Returns true if another table can be created: the table limit has not been reached and an unused id remains. */
    public boolean mayCreateTable() {
        return named.size() < Limits.TABLES_MAX && tables.nextTableId() < Integer.MAX_VALUE;
    }

    /** Creates a table, which must not exist yet, and returns its id. */
    public int create(final String name, final LogEntry entry) {
        tables.nextTableId(TableIds.choose(name, tables.nextTableId(), entry));
        final BTree tree = tables.create(name);
        named.put(tree.tableId(), new ReadTable(tree));
        return tree.tableId();
    }

    /** Drops a table, which must exist. */
    public void drop(final String name) {
        named.remove(tables.tableId(name));
        tables.drop(name);
    }
}
