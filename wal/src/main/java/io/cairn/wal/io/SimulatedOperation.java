package io.cairn.wal.io;

/** The operations of a {@link SimulatedStorageIo}. Mutating operations are numbered, and each of them is a possible crash point. */
public enum SimulatedOperation {
    /** Creating a file. */
    CREATE(true),

    /** Creating a directory. */
    MAKE_DIRECTORY(true),

    /** A call of {@link StorageFile#write}. */
    WRITE(true),

    /** A call of {@link StorageFile#truncate}. */
    TRUNCATE(true),

    /** A call of {@link StorageFile#allocate}. */
    ALLOCATE(true),

    /** An fsync of a file, by {@link StorageFile#force}. */
    FORCE(true),

    /** An msync of a mapped range, by {@link MappedRegion#force}. */
    FORCE_RANGE(true),

    /** A call of {@link StorageIo#rename}. */
    RENAME(true),

    /** A call of {@link StorageIo#delete}. */
    DELETE(true),

    /** A call of {@link StorageIo#link}. */
    LINK(true),

    /** An fsync of a directory, by {@link StorageIo#forceDirectory}. */
    FORCE_DIRECTORY(true),

    /** A call of {@link StorageIo#open} for an existing file. */
    OPEN(false),

    /** A call of {@link StorageFile#read}. */
    READ(false),

    /** A call of {@link StorageFile#map}. */
    MAP(false),

    /** A call of {@link StorageIo#list}. */
    LIST(false);

    private final boolean changing;

    SimulatedOperation(final boolean changing) {
        this.changing = changing;
    }

    /** Returns true if the operation changes the disk's contents or their durability, which makes it a crash point. */
    public boolean isChanging() {
        return changing;
    }
}
