package io.cairn.wal;

import java.nio.file.Path;

/**
 * A problem found in a log directory.
 *
 * @param file the affected file.
 * @param offset the offset of the first affected byte in the file.
 * @param index the index of the affected entry, or -1 if the problem concerns no entry.
 * @param reason a human-readable description of the problem.
 */
public record WalFinding(Path file, long offset, long index, String reason) {
    @Override
    public String toString() {
        return file + ": offset " + offset + (index < 0 ? "" : ": index " + index) + ": " + reason;
    }
}
