package io.cairn.fsm.census;

/** The operations of a batch, by kind. Reused, and owned by one thread. */
public final class BatchCensus {
    public long operations;
    public long deletes;
    public long rangeDeletes;
    /** The rows that the batch may write, including those of the expiry index; their bytes; and how many of them need overflow pages. */
    public long rows;
    public long rowBytes;
    public long largeRows;
    /** At least the number of index certificates that the batch may delete, and the table of the last that was counted. */
    public long certificates;
    public int lastNotedTableId;
    /** The longest key or range bound. */
    public int keyBytesMax;

    public void reset(final int operationCount) {
        operations = operationCount;
        deletes = 0;
        rangeDeletes = 0;
        certificates = 0;
        lastNotedTableId = -1;
        rows = 0;
        rowBytes = 0;
        largeRows = 0;
    }
}
