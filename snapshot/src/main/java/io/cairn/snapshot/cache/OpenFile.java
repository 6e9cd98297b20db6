package io.cairn.snapshot.cache;

import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.StorageFile;

/** A file from which an arena reads pages. Any thread may use the final fields; the others belong to the snapshot store's thread. */
final class OpenFile {
    enum Kind {
        PUBLISHED,
        /** The page file of a snapshot that is still being written, or that has failed. */
        UNPUBLISHED,
        /** An unlinked temporary file written by a {@link ScratchCopy}. */
        SCRATCH
    }

    final String snapshot;
    /** Null unless the file is published, and so may have parity. */
    final RepairingFile.Origin origin;
    /** Any thread may read it. It changes when a repaired copy has taken the file's name. */
    volatile StorageFile file;
    final Kind kind;
    /** The number of pages that are read from this file, and the total length of their records. */
    int pages;
    long neededBytes;
    /** The file's length, or -1 until {@link RemovedFiles} has noticed that the file was deleted. */
    long lengthBytes = -1;

    /** How often {@link RemovedFiles} has checked the file since it was deleted. The count stops once a copy has been considered. */
    int checkCount;
    /** True while a {@link ScratchCopy} is moving pages out of this file, or into it. */
    boolean isCopySource;
    boolean isCopyTarget;
    int failedCopies;

    OpenFile(final String snapshot, final StorageFile file, final Kind kind, final RepairingFile.Origin origin) {
        this.origin = origin;
        this.snapshot = snapshot;
        this.file = file;
        this.kind = kind;
    }
}
