package io.cairn.snapshot.cache;

import io.cairn.wal.io.StorageFile;

/** A file that an arena reads pages from. Any thread uses the final fields; the others belong to the thread of the snapshot store. */
final class OpenFile {
    enum Kind {
        PUBLISHED,
        /** Of a snapshot that is being written or has failed. */
        UNPUBLISHED,
        /** Made by a {@link ScratchCopy}. It has no name. */
        SCRATCH
    }

    final String snapshot;
    final StorageFile file;
    final Kind kind;
    /** The pages that are located here, and the length of their records. */
    int pages;
    long neededBytes;
    /** Negative until {@link RemovedFiles} has seen that the file is removed. */
    long lengthBytes = -1;
    /** A copy moves pages out of it, or into it. */
    boolean isCopySource;
    boolean isCopyTarget;
    int failedCopies;

    OpenFile(final String snapshot, final StorageFile file, final Kind kind) {
        this.snapshot = snapshot;
        this.file = file;
        this.kind = kind;
    }
}
