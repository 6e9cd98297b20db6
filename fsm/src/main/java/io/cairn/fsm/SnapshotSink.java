package io.cairn.fsm;

import org.agrona.DirectBuffer;

/**
 * Receives the files of a {@link MachineSnapshot} on a background thread. A machine can either stream a file through {@link #begin} and
 * {@link #write}, or create it in {@link #scratchDirectory()} and pass it to {@link #adopt}. Either way, the file is checksummed, fsynced and
 * published atomically with the rest of the snapshot. A storage failure throws an unchecked exception and abandons the snapshot.
 */
public interface SnapshotSink {
    /**
     * Finishes the current file, if any, and starts a new one.
     *
     * @param name a file name consisting of letters, digits, dots, hyphens and underscores.
     */
    void begin(String name);

    /** Appends bytes to the file that the last {@link #begin} started. */
    void write(DirectBuffer source, int offset, int length);

    /** Returns the path of an initially empty directory that is private to this snapshot and on the same file system. */
    String scratchDirectory();

    /**
     * Adds a file from the scratch directory, such as a database checkpoint file, to the snapshot. It is copied after {@code writeTo} has returned.
     *
     * @param scratchPath the file's path relative to {@link #scratchDirectory()}.
     * @param name the file's name in the snapshot, without a directory.
     */
    void adopt(String scratchPath, String name);

    /**
     * Like {@link #adopt}, for a file that is never written again, which is moved instead of copied. If it is a hard link, it stays one, unless the
     * node keeps a fallback snapshot.
     *
     * @hidden
     */
    default void adoptImmutable(final String scratchPath, final String name) {
        adopt(scratchPath, name);
    }

    /** Returns true if the snapshot has been cancelled. Its files will be discarded, and {@link #write} throws, so the machine should return. */
    boolean isCancelled();
}
