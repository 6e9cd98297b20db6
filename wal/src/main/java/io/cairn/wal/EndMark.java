package io.cairn.wal;

import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * An end mark is eight bytes after the last record that mark the end of the log: a record length of zero, and a checksum of the segment id and
 * offset. It is part of the same write as the records, and the next record overwrites it. A commit therefore needs no separate write to the mark
 * page.
 *
 * <p>Crash argument. The first fsync of a segment, and the first after each open or truncation, also covers a mark that announces end marks. From
 * then on, every fsync that returns leaves an end mark, or later records, after its group. Recovery reads up to the first entry that is not intact,
 * and finds one of three things in its place:
 * <ol>
 * <li>An end mark, with no other end mark after it. An fsync of a later entry would have replaced it, so no later entry was acknowledged.</li>
 * <li>A pending mark. The write that stored it never finished, so nothing from there on was published or acknowledged.</li>
 * <li>Anything else, including zeros. Either a write was in progress or acknowledged bytes are damaged. The entry is undecided, or corrupt if other
 * evidence shows that it was fsynced.</li>
 * </ol>
 * Damage that destroys the end mark along with the records leads to case (3), so it is never mistaken for a torn write. However, an end mark does not
 * identify the lost entries, which a cluster member needs in order to repair them. Members therefore write a mark for every fsync.
 */
final class EndMark {
    /** An end mark is one aligned word, so it never spans two sectors. */
    static final int LENGTH = Long.BYTES;

    /** The sign bit of a record's type field. Record types are never negative, so setting it distinguishes an end mark from a record. */
    private static final int NO_TYPE = 0x8000;

    private EndMark() {
    }

    static long encode(final int crcState, final int offset) {
        return (long)(Crc32c.finish(crcState, offset) | NO_TYPE) << Integer.SIZE;
    }

    /**
     * Writes a group of records. A process kill can interrupt a write between two pages, which would look like damage. A write that spans pages
     * therefore stores a pending mark in place of its first word, and a second write then stores the real first word.
     */
    static void write(final Segment segment, final int offset, final UnsafeBuffer group, final int length) {
        if (offset / SegmentDescriptor.PAGE_LENGTH == (offset + length - 1) / SegmentDescriptor.PAGE_LENGTH) {
            segment.file().write(offset, group, 0, length);
            return;
        }
        final long firstWord = group.getLong(0);
        group.putLong(0, encodePending(segment.crcState(), offset));
        segment.file().write(offset, group, 0, length);
        group.putLong(0, firstWord);
        segment.file().write(offset, group, 0, LENGTH);
    }

    static long encodePending(final int crcState, final int offset) {
        return encode(crcState, ~offset);
    }

    /** Returns false if no record header fits between the offset and the footer, in which case the end mark is omitted. */
    static boolean isNeeded(final int offset, final int limit) {
        return offset + RecordDescriptor.HEADER_LENGTH <= limit;
    }

    /** Returns the offset after the end mark at {@code offset}, or {@code offset} itself if there is no end mark there. */
    static int skip(final ChunkedFileReader bytes, final int crcState, final int offset, final int limit) {
        return isNeeded(offset, limit) && UnsafeApi.getLong(bytes.addressOf(offset, LENGTH)) == encode(crcState, offset) ? offset + LENGTH : offset;
    }

    /** Returns true if an end mark or a pending mark proves that no entry from {@code offset} on was fsynced, or if no record fits there. */
    static boolean provesEnd(final ChunkedFileReader bytes, final Segment segment, final int offset) {
        final int limit = segment.limit();
        if (skip(bytes, segment.crcState(), offset, limit) == offset) {
            return !isNeeded(offset, limit) || UnsafeApi.getLong(bytes.addressOf(offset, LENGTH)) == encodePending(segment.crcState(), offset);
        }
        for (int at = bytes.firstNonZero(offset + LENGTH, limit) & -LENGTH; at < limit; at = bytes.firstNonZero(at + LENGTH, limit) & -LENGTH) {
            if (skip(bytes, segment.crcState(), at, limit) != at) {
                return false;
            }
        }
        return true;
    }
}
