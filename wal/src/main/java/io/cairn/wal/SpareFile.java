package io.cairn.wal;

import java.nio.file.Path;

/**
 * A file that is no part of the log and may become a segment again.
 *
 * @param segment its previous life, still mapped; null for a file that an earlier run left.
 */
record SpareFile(Path path, int length, Segment segment) {
    static SpareFile of(final Segment segment) {
        return new SpareFile(segment.path(), segment.length(), segment);
    }

    void close() {
        if (segment != null) {
            segment.close();
        }
    }
}
