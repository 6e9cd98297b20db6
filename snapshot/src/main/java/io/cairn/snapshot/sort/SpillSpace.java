package io.cairn.snapshot.sort;

import java.nio.file.Path;

/** The directory of a sort's spill file, and the account of its disk space, if it has one. Called by one thread at a time. */
public interface SpillSpace {
    /** Returns the directory, which is created if it is missing. Not called unless the sort spills. */
    Path directory();

    /** Returns true if the sort should go on with its memory alone after any failure to create or write the file, and not only on a full disk. */
    default boolean isOptional() {
        return false;
    }

    /** Called before bytes are written. Throws a {@code StorageException} of kind {@code NO_SPACE} if they do not fit. */
    default void reserve(final Path file, final long bytes) {
    }

    /** Called after reserved bytes have been freed. */
    default void release(final long bytes) {
    }
}
