package io.cairn.fsm.kv;

import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.TableConsumer;

/** Looks up the user tables of a live or pinned state by the ids that commands use, in which 0 is the default table. Not thread-safe. */
public interface ReadTableSource {
    /** Returns the table with this id, or null if it does not exist or is reserved. The result is valid until the next call. */
    ReadTable readTable(int tableId);

    /** Returns a new cursor over a reserved table, or null if it does not exist. */
    BTreeCursor reservedCursor(String name);

    /** Returns the id that commands use for a tree id of the expiry index. They differ only for the default table. */
    int tableIdOfTree(int treeId);

    /** The inverse of {@link #tableIdOfTree}. */
    int treeIdOfTable(int tableId);

    /** Returns the id of the named user table, or -1 if it does not exist. */
    int userTableId(String name);

    /** Visits all user tables except the default table, in id order. */
    void forEachNamed(TableConsumer consumer);
}
