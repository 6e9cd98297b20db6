package io.cairn.snapshot;

import io.cairn.snapshot.format.StoredFile;

/**
 * A file of a snapshot, as listed in the manifest.
 *
 * @param name the path relative to the snapshot's directory, with {@code /} as separator.
 * @param lengthBytes the exact file length.
 * @param checksum the CRC32Cs of the file's blocks, folded in order: {@code c = CRC32C(c, block)}, starting from 0. The blocks of each kind of file
 *     are defined in {@code docs/formats/snapshot.md}.
 * @param linked true if the file is a hard link to an existing file, and so shares its sectors.
 * @hidden
 */
public record SnapshotFile(String name, long lengthBytes, int checksum, boolean linked) {
    /** Describes a file that this snapshot wrote itself and that shares no sectors with other files. */
    public static SnapshotFile unshared(final StoredFile file) {
        return new SnapshotFile(file.name(), file.lengthBytes(), file.checksum(), false);
    }

    /** Returns the name, length and checksum that the file on disk must match. */
    public StoredFile stored() {
        return new StoredFile(name, lengthBytes, checksum);
    }
}
