package io.cairn.fsm.kv;

/** What {@link IndexedTables} has cached of one table's rows in the table of the indexes. Owned by the Applier thread. */
final class IndexedTable {
    final int id;
    /** True if the header of its list 0 has no expiry. */
    boolean isNoted;
    /** True if a unique index is in force. */
    boolean isUnique;
    /** True if its record lists an index. */
    boolean isGuarded;
    /** The log index of the last batch that had its marker and took effect, and the number of refreshes before that batch. */
    long markedAt;
    long markedAfterRefreshes;
    /** The numbers of the last passes over a batch's conditions that have found the marker and the exact marker. */
    long markerPass;
    long exactMarkerPass;
    /** The numbers of the last passes of {@link IndexGuard} that have found a condition on the record, and one on a row of this table. */
    long recordPass;
    long rowPass;

    IndexedTable(final int id) {
        this.id = id;
    }
}
