package io.cairn.engine.node.backup;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Decides which backups to keep. A backup stays if either limit keeps it.
 *
 * @param count how many of the newest to keep, or 0.
 * @param ageMs how far back every state must stay restorable, or 0. That takes one backup from before that time too.
 */
public record Retention(int count, long ageMs) {
    public static final Retention ALL = new Retention(0, 0);
    public static final long UNCONFIRMED_STEP_MIN_MS = TimeUnit.HOURS.toMillis(1);
    /** So that a damaged backup has another to fall back to, even after a long pause or a jump of the clock. */
    private static final int COUNT_MIN = 2;

    /** Returns true if a follower must add a backup however little is written, because old entries expire only together with a backup. */
    public boolean isBackupDue(final BackupPoint last, final long nowMs) {
        return ageMs > 0 && Math.abs(nowMs - last.takenMs()) >= Math.min(ageMs, TimeUnit.DAYS.toMillis(1));
    }

    /**
     * Returns the time from which ages are measured. A clock that is ahead looks like a pause, so a step of more than twice the usual interval counts
     * only once two backups, or two separate runs, have followed it.
     *
     * @param points oldest first; at least one.
     * @param earlierRunMs the time of a separate run before this one, or 0.
     * @param countsNext true to count such a step as one usual interval, so that a full volume gets room for the next backup.
     */
    public static long confirmedTimeMs(final List<BackupPoint> points, final long earlierRunMs, final long nowMs, final boolean countsNext) {
        final int newest = points.size() - 1;
        final long usualMs = IntStream.range(0, newest).mapToLong(i -> Math.max(0, points.get(i + 1).takenMs() - points.get(i).takenMs()))
            .sorted().skip((newest - 1) / 2).findFirst().orElse(0);
        long confirmedMs = Math.max(earlierRunMs, points.get(Math.max(0, newest - 1)).takenMs());
        for (final long timeMs : new long[] {points.get(newest).takenMs(), nowMs}) {
            if (timeMs - confirmedMs > Math.max(2 * usualMs, UNCONFIRMED_STEP_MIN_MS)) {
                return Math.min(nowMs, confirmedMs + (countsNext ? usualMs : 0));
            }
            confirmedMs = Math.max(earlierRunMs, timeMs);
        }
        return nowMs;
    }

    /**
     * Returns the position of the oldest backup to keep.
     *
     * @param points oldest first.
     * @param countsNext true to count a backup that is about to be taken.
     */
    public int firstKept(final List<BackupPoint> points, final long nowMs, final boolean countsNext) {
        final int keptByAge = ageMs == 0 ? points.size() : firstKeptByAge(points, nowMs);
        int missing = Math.max(count, COUNT_MIN) - (countsNext ? 1 : 0);
        for (int i = points.size() - 1; i > 0 && !equals(ALL); i--) {
            // Without a count to honour, any restore point serves as the fallback.
            if (points.get(i).isCounted() || count == 0) {
                missing--;
            }
            if (missing <= 0) {
                return Math.min(i, keptByAge);
            }
        }
        return 0;
    }

    /** A time that lies in the future, or before that of the previous backup, comes from a wrong clock and decides nothing. */
    private int firstKeptByAge(final List<BackupPoint> points, final long nowMs) {
        int first = 0;
        for (int i = 0; i < points.size(); i++) {
            final long elapsedMs = nowMs - points.get(i).takenMs();
            if (elapsedMs >= 0 && elapsedMs < ageMs) {
                break;
            }
            if (elapsedMs >= ageMs && i > 0 && points.get(i).takenMs() >= points.get(i - 1).takenMs()) {
                first = i;
            }
        }
        return first;
    }
}
