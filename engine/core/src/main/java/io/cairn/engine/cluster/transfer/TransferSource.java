package io.cairn.engine.cluster.transfer;

/** The snapshots that one transfer sends. Their files are retained until this source is closed. Owned by the Snapshotter's thread. */
public interface TransferSource extends AutoCloseable {
    /** Returns the last log index that the complete transfer includes. */
    long index();

    /** Returns the number of snapshots, which are offered one after another. */
    int itemCount();

    /** Returns true for an incremental snapshot, and false for a full one. */
    boolean isIncremental();

    /** Returns a description of the snapshot for log and error messages. */
    String name();

    /** Opens the snapshot at position {@code item}, counted from 0. The caller must close the stream. */
    TransferStream open(int item);

    /** Releases the snapshot files. Idempotent. */
    @Override
    void close();
}
