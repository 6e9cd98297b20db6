package io.cairn.snapshot.format;

/**
 * The expected name, length and checksum of a snapshot file.
 *
 * @param name the path relative to the snapshot's directory, with {@code /} as separator.
 * @param lengthBytes the exact file length.
 * @param checksum the CRC32Cs of the file's blocks, combined by {@link Checksums#fold}.
 */
public record StoredFile(String name, long lengthBytes, int checksum) {
}
