package io.cairn.engine.node.backup;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides which backups to keep. A backup stays if either limit keeps it.
 *
 * @param count how many of the newest to keep, or 0.
 * @param ageMs how far back every state must stay restorable, or 0. That takes one backup from before that time too.
 */
public record Retention(int count, long ageMs) {
    public static final Retention ALL = new Retention(0, 0);
    /** So that a damaged backup has another to fall back to, even after a long pause or a jump of the clock. */
    private static final int COUNT_MIN = 2;

    /** Returns when a follower must add a backup however little is written, because old entries expire only together with a backup. */
    long nextDueMs(final BackupPoint last) {
        return ageMs == 0 ? Long.MAX_VALUE : last.takenMs() + Math.min(ageMs, TimeUnit.DAYS.toMillis(1));
    }

    /**
     * Returns the position of the oldest backup to keep.
     *
     * @param points oldest first.
     * @param countsNext true to count a backup that is about to be taken.
     */
    int firstKept(final List<BackupPoint> points, final long nowMs, final boolean countsNext) {
        int missing = Math.max(count, COUNT_MIN) - (countsNext ? 1 : 0);
        for (int i = points.size() - 1; i > 0 && !equals(ALL); i--) {
            // Without a count to honour, any restore point serves as the fallback.
            if (points.get(i).isCounted() || count == 0) {
                missing--;
            }
            final boolean isOldEnough = ageMs == 0 || nowMs - points.get(i).takenMs() >= ageMs;
            if (missing <= 0 && isOldEnough) {
                return i;
            }
        }
        return 0;
    }
}
