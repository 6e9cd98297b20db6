package io.cairn.fsm.session;

import io.cairn.fsm.Limits;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Removes the names of ended sessions once their retention has passed. It does so in passes over all names, a few rows for each entry that asks for
 * it, so the names need no index by time. The entries carry the retention, and the progress is a row of {@link SessionRows}. So every replica and
 * every replay forgets the same names at the same entry. All times are log time. Owned by the Applier thread.
 */
final class EndedNames {
    /** The length of the row of the progress, without the key at which a pass continues. */
    static final int PROGRESS_BYTES = 2 * Long.BYTES;

    private static final long NONE = Long.MAX_VALUE;
    private static final int EXAMINED_PER_ENTRY_MAX = 256;
    /** A name is read about this often before it is forgotten, and may outlast its retention by one such part. */
    private static final int PASSES_PER_RETENTION = 8;
    private static final int KEY_BYTES_MAX = 1 + Limits.SESSION_NAME_BYTES_MAX;

    private final BTree rows;
    private final BTreeCursor cursor;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer progressKey = new UnsafeBuffer(new byte[] {SessionRows.FORGETTING});
    /** The row of the progress. It ends with the key at which the next entry continues, of {@link #nextKeyBytes} bytes. */
    private final UnsafeBuffer progress = new UnsafeBuffer(new byte[PROGRESS_BYTES + KEY_BYTES_MAX]);
    /** A pass is due one retention after this time, which also stands for the end of each name that has no time. NONE if no name has ended. */
    private long sinceMs = NONE;
    /** The earliest end among the names that the current pass has kept, or that have ended during it; NONE if there is none. */
    private long keptSinceMs = NONE;
    /** 1 between passes, when the key is only the prefix of all names. */
    private int nextKeyBytes = 1;

    EndedNames(final BTree rows) {
        this.rows = rows;
        cursor = rows.cursor();
        progress.putByte(PROGRESS_BYTES, SessionRows.NAME);
        if (rows.find(progressKey, 0, 1, view)) {
            SessionRows.check(view.length() > PROGRESS_BYTES && view.length() <= progress.capacity(), "the forgetting has a row of the wrong length");
            view.copyTo(0, progress, 0, view.length());
            sinceMs = progress.getLong(0, LITTLE_ENDIAN);
            keptSinceMs = progress.getLong(Long.BYTES, LITTLE_ENDIAN);
            nextKeyBytes = view.length() - PROGRESS_BYTES;
        }
    }

    long sinceMs() {
        return sinceMs;
    }

    /** Starts the retention of the names that have ended at a lower feature level, whose rows have no time. */
    void adoptEarlierNames(final long timestampMs) {
        if (seekNext()) {
            onEnded(timestampMs);
        }
    }

    void onEnded(final long timestampMs) {
        if (sinceMs == NONE) {
            sinceMs = timestampMs;
            storeProgress();
        } else if (nextKeyBytes > 1 && timestampMs < keptSinceMs) {
            // The pass may be beyond this name.
            keptSinceMs = timestampMs;
            storeProgress();
        }
    }

    /** Begins or continues a pass, if one is due. */
    void forget(final long timestampMs, final long retentionMs) {
        final long endedByMs = timestampMs - retentionMs;
        if (retentionMs <= 0 || sinceMs > endedByMs) {
            return;
        }
        int forgotten = 0;
        boolean isOnName = seekNext();
        for (int i = 0; isOnName && i < EXAMINED_PER_ENTRY_MAX && forgotten < SessionTable.NAMES_FORGOTTEN_PER_ENTRY_MAX; i++) {
            final long endedMs = endedMs();
            if (endedMs <= endedByMs) {
                nextKeyBytes = cursor.copyKey(progress, PROGRESS_BYTES);
                rows.remove(progress, PROGRESS_BYTES, nextKeyBytes);
                forgotten++;
                isOnName = seekNext();
            } else {
                keptSinceMs = Math.min(keptSinceMs, endedMs);
                isOnName = cursor.next() && isName();
            }
        }
        if (isOnName) {
            nextKeyBytes = cursor.copyKey(progress, PROGRESS_BYTES);
        } else {
            sinceMs = Math.max(keptSinceMs, endedByMs + retentionMs / PASSES_PER_RETENTION);
            keptSinceMs = NONE;
            nextKeyBytes = 1;
        }
        storeProgress();
    }

    private boolean seekNext() {
        return cursor.seek(progress, PROGRESS_BYTES, nextKeyBytes) && isName();
    }

    private boolean isName() {
        return cursor.key().getByte(0) == SessionRows.NAME;
    }

    /** Returns when the session of the name at the cursor has ended, or {@link #NONE} if it is open. */
    private long endedMs() {
        final boolean isSound = cursor.keyLength() <= KEY_BYTES_MAX && SessionRows.isNameLength(cursor.valueLength());
        SessionRows.check(isSound, "a name has a row of the wrong length");
        cursor.value(view);
        if (view.head().getLong(0, LITTLE_ENDIAN) > 0) {
            return NONE;
        }
        return view.length() == Long.BYTES ? sinceMs : view.head().getLong(Long.BYTES, LITTLE_ENDIAN);
    }

    private void storeProgress() {
        if (sinceMs == NONE) {
            rows.remove(progressKey, 0, 1);
        } else {
            progress.putLong(0, sinceMs, LITTLE_ENDIAN);
            progress.putLong(Long.BYTES, keptSinceMs, LITTLE_ENDIAN);
            rows.put(progressKey, 0, 1, progress, 0, PROGRESS_BYTES + nextKeyBytes);
        }
    }
}
