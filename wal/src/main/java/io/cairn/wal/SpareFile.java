package io.cairn.wal;

import java.nio.file.Path;

/**
 * A file that is no longer part of the log and can be recycled as a new segment.
 *
 * @param segment the old segment, which is still mapped, or null if the file was left over from before the log was opened.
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
