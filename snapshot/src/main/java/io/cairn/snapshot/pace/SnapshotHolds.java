package io.cairn.snapshot.pace;

/** Tells a running node which snapshot files a backup has open, because deleting them frees no disk space until they are closed. Thread-safe. */
@FunctionalInterface
public interface SnapshotHolds {
    /** For a source that cannot be told: a directory that another process has open, or nobody. */
    SnapshotHolds NONE = (snapshot, bytes, revoke) -> () -> { };

    /**
     * Records open files until the result is closed.
     *
     * @param revoke closes the files without waiting for the disk. The node runs it on its own thread if its writers need the space.
     */
    AutoCloseable hold(String snapshot, long bytes, Runnable revoke);
}
