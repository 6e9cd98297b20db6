package io.cairn.snapshot.parity;

import io.cairn.wal.io.StorageIo;

/**
 * How a file is divided for its parity. Its blocks fill the rows of a <i>group</i>, and the XOR of those rows is stored with a checksum of each
 * block. The checksums tell which blocks are damaged, and the XOR rebuilds one block in each column.
 *
 * <pre>
 *   row 0     block 0    block 1    ...  block 16
 *   row 1     block 17   block 18   ...  block 33
 *   ...
 *   row 47    block 799  block 800  ...  block 815
 *   parity    XOR        XOR        ...  XOR
 * </pre>
 *
 * <p>A run of 16 blocks' length touches at most 17 blocks, which lie in different columns. A file of one row is simply stored twice.
 */
public record ParityLayout(int blockLength, int columns) {
    public static final String FILE_NAME = "PARITY";

    /** With this many rows, parity takes 2.2 % of a large file, and 4.2 % of one that just begins its second group. */
    static final int ROWS = 48;
    static final long MAGIC = 0x3152504E52494143L; // "CAIRNPR1"
    /** The lengths of the directory's fixed fields, of those for each file and each group, and of the trailer after the directory. */
    static final int HEAD_LENGTH = 18;
    static final int FILE_ENTRY_LENGTH = 10;
    static final int GROUP_ENTRY_LENGTH = 16;
    static final int TRAILER_LENGTH = 16;

    private static final int BLOCK_LENGTH_MAX = 4096;
    private static final int COLUMNS_MAX = 1024;

    /** Returns the layout that repairs the longest run of damage that is expected of a disk. */
    public static ParityLayout of(final StorageIo io) {
        final int blockLength = Math.min(BLOCK_LENGTH_MAX, io.damageRunBytes());
        return new ParityLayout(blockLength, io.damageRunBytes() / blockLength + 1);
    }

    /** Returns the length of a parity file without what {@link #bytesFor} adds for each file. */
    public static long fixedBytes(final String snapshot) {
        return HEAD_LENGTH + snapshot.length() + TRAILER_LENGTH;
    }

    /** Returns exactly what a file adds to the parity file. */
    public long bytesFor(final String name, final long lengthBytes) {
        final long xorBytes = lengthBytes / groupLength() * rowLength() + Math.min(rowLength(), lengthBytes % groupLength());
        return FILE_ENTRY_LENGTH + name.length() + groupCount(lengthBytes) * GROUP_ENTRY_LENGTH + xorBytes + blockCount(lengthBytes) * Integer.BYTES;
    }

    boolean isValid() {
        return blockLength > 0 && blockLength <= BLOCK_LENGTH_MAX && columns > 0 && columns <= COLUMNS_MAX;
    }

    public int rowLength() {
        return blockLength * columns;
    }

    int groupLength() {
        return rowLength() * ROWS;
    }

    long groupCount(final long lengthBytes) {
        return (lengthBytes + groupLength() - 1) / groupLength();
    }

    long blockCount(final long lengthBytes) {
        return (lengthBytes + blockLength - 1) / blockLength;
    }
}
