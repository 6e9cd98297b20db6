package io.cairn.wal.io;

/**
 * How a {@link StorageFile} is opened.
 */
public enum OpenMode {
    /** Opens an existing file for reading only. */
    READ,

    /** Opens an existing file for reading and writing. */
    READ_WRITE,

    /** Creates a file for reading and writing, and fails if it already exists. */
    CREATE_NEW
}
