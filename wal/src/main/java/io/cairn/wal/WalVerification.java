package io.cairn.wal;

import java.util.List;

/**
 * The result of verifying a log with {@link WalVerifier} or {@link WalRehearsal}.
 *
 * @param segmentCount the number of segment files, including spares.
 * @param recordCount the number of intact records.
 * @param firstIndex the log's first index, or -1 if no segment is in use.
 * @param lastIndex the log's last index, or -1 if no segment is in use.
 * @param findings the problems found, ordered by file and offset.
 * @param leftovers the harmless effects of a crash, which the next open removes without losing data. Only {@link WalRehearsal} reports any.
 * @hidden
 */
public record WalVerification(
    int segmentCount, long recordCount, long firstIndex, long lastIndex, List<WalFinding> findings, List<WalFinding> leftovers) {
    /** Creates a result without crash leftovers. */
    public WalVerification(
        final int segmentCount, final long recordCount, final long firstIndex, final long lastIndex, final List<WalFinding> findings) {
        this(segmentCount, recordCount, firstIndex, lastIndex, findings, List.of());
    }

    /** Returns true if there are no findings. Crash leftovers do not count. */
    public boolean isGood() {
        return findings.isEmpty();
    }
}
