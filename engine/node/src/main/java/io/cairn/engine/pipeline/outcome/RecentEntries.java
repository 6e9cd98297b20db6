package io.cairn.engine.pipeline.outcome;

import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.wal.LogCursor;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps copies of the entries that were applied last, with their outcomes, so that the Sequencer can serve subscribers without a lock or the disk.
 * It is a cache: an entry that is too long or too old is missing, and must be read from the log. It stays empty until the first subscriber comes.
 *
 * <pre>
 *   i64 index | i64 term | i64 timestampMs | i64 sessionId | i64 sequenceNumber | i32 detailsLength | i32 commandLength | details | command
 * </pre>
 *
 * <p>The Applier overwrites the oldest entries and never waits. It announces the end of an entry before it writes the entry. The Sequencer copies an
 * entry and then reads that end, so it notices if the copy may be torn.
 */
public final class RecentEntries {
    /** How many bytes of entries stay readable. */
    public static final int CAPACITY = 128 << 10;

    static final int ENTRY_BYTES_MAX = 16 << 10;

    private static final int TERM_OFFSET = 8;
    private static final int TIMESTAMP_OFFSET = 16;
    private static final int SESSION_OFFSET = 24;
    private static final int SEQUENCE_NUMBER_OFFSET = 32;
    private static final int DETAILS_LENGTH_OFFSET = 40;
    private static final int COMMAND_LENGTH_OFFSET = 44;
    private static final int HEADER_LENGTH = 48;
    private static final int NO_COMMAND = -1;
    private static final int SLOTS = BitUtil.findNextPositivePowerOfTwo(CAPACITY / HEADER_LENGTH);

    /** The number of bytes ever written, including the entry that is being written. */
    private final AtomicLong endPosition = new AtomicLong();
    /** Null until {@link #enable}. */
    private volatile Ring ring;

    /**
     * @param bytes has room past {@link #CAPACITY}, so that no entry wraps around.
     * @param starts the position of each entry, in the slot of its index.
     */
    private record Ring(UnsafeBuffer bytes, long[] starts) {
    }

    /** A reader's copy of one entry. */
    public static final class Copy {
        private final UnsafeBuffer bytes = new UnsafeBuffer(new byte[ENTRY_BYTES_MAX]);

        public long term() {
            return bytes.getLong(TERM_OFFSET);
        }

        public long timestampMs() {
            return bytes.getLong(TIMESTAMP_OFFSET);
        }

        public long sessionId() {
            return bytes.getLong(SESSION_OFFSET);
        }

        public long sequenceNumber() {
            return bytes.getLong(SEQUENCE_NUMBER_OFFSET);
        }

        /** Points {@code view} at the entry's {@link ChangeDetails}. */
        public void wrapDetails(final Bytes view) {
            view.wrap(bytes, HEADER_LENGTH, bytes.getInt(DETAILS_LENGTH_OFFSET));
        }

        /** Points {@code view} at the entry's command. Returns false if it has none that took effect. */
        public boolean tryWrapCommand(final Bytes view) {
            final int length = bytes.getInt(COMMAND_LENGTH_OFFSET);
            view.wrap(bytes, HEADER_LENGTH + bytes.getInt(DETAILS_LENGTH_OFFSET), Math.max(0, length));
            return length != NO_COMMAND;
        }
    }

    /** Starts to keep entries, for good. The Sequencer calls this before it reads. */
    public void enable() {
        if (ring == null) {
            ring = new Ring(new UnsafeBuffer(new byte[CAPACITY + ENTRY_BYTES_MAX]), new long[SLOTS]);
        }
    }

    /**
     * Keeps the cursor's current entry. The Applier calls this before {@link Outcomes#record}, which publishes it.
     *
     * @param hasCommand true if the entry is a command that took effect.
     */
    public void record(final LogCursor entry, final boolean hasCommand, final ChangeDetails details) {
        final Ring to = ring;
        if (to == null) {
            return;
        }
        final int sessionLength = hasCommand ? EntryDescriptor.commandOffset(entry.flags()) : 0;
        final int commandLength = hasCommand ? entry.payloadLength() - sessionLength : 0;
        final long length = (long)HEADER_LENGTH + details.length() + commandLength;
        if (length > ENTRY_BYTES_MAX) {
            return;
        }
        final long start = endPosition.getPlain();
        endPosition.setOpaque(start + BitUtil.align((int)length, Long.BYTES));
        VarHandle.storeStoreFence();
        final int at = offsetOf(start);
        final UnsafeBuffer bytes = to.bytes;
        bytes.putLong(at, entry.index());
        bytes.putLong(at + TERM_OFFSET, entry.term());
        bytes.putLong(at + TIMESTAMP_OFFSET, entry.timestampMs());
        bytes.putLong(at + SESSION_OFFSET, sessionLength == 0 ? 0 : EntryDescriptor.sessionId(entry.buffer(), entry.payloadOffset()));
        bytes.putLong(at + SEQUENCE_NUMBER_OFFSET, sessionLength == 0 ? 0 : EntryDescriptor.sequenceNumber(entry.buffer(), entry.payloadOffset()));
        bytes.putInt(at + DETAILS_LENGTH_OFFSET, details.length());
        bytes.putInt(at + COMMAND_LENGTH_OFFSET, hasCommand ? commandLength : NO_COMMAND);
        bytes.putBytes(at + HEADER_LENGTH, details.buffer(), 0, details.length());
        bytes.putBytes(at + HEADER_LENGTH + details.length(), entry.buffer(), entry.payloadOffset() + sessionLength, commandLength);
        to.starts[slotOf(entry.index())] = start;
    }

    /** Returns the length of the kept entries from an applied one on. The result means nothing if that entry is missing. */
    public long bytesFrom(final long index) {
        return endPosition.get() - ring.starts[slotOf(index)];
    }

    /** Copies an entry up to {@link Outcomes#lastIndex}. Returns false if it is missing. */
    public boolean tryCopy(final long index, final Copy to) {
        final Ring from = ring;
        final long start = from.starts[slotOf(index)];
        final int at = offsetOf(start);
        final int commandLength = Math.max(0, from.bytes.getInt(at + COMMAND_LENGTH_OFFSET));
        final long length = (long)HEADER_LENGTH + from.bytes.getInt(at + DETAILS_LENGTH_OFFSET) + commandLength;
        if (length < HEADER_LENGTH || length > ENTRY_BYTES_MAX) {
            return false;
        }
        to.bytes.putBytes(0, from.bytes, at, (int)length);
        VarHandle.loadLoadFence();
        final boolean isIntact = endPosition.get() - start <= CAPACITY;
        return isIntact && to.bytes.getLong(0) == index;
    }

    private static int offsetOf(final long position) {
        return (int)position & CAPACITY - 1;
    }

    private static int slotOf(final long index) {
        return (int)index & SLOTS - 1;
    }
}
