package io.cairn.engine.node.backup;

/**
 * One backup in the catalogue.
 *
 * @param index its last entry, which has the log time {@code timestampMs}.
 * @param takenMs the wall-clock time at which it was completed.
 * @param snapshot the snapshot that a restore starts from. Its manifest names the other files, and the log supplies the entries after it.
 * @param isSalvaged true if the source's log was damaged or missing, so that acknowledged writes may have followed.
 * @param isCounted false if it was derived from a snapshot that may be only the base of a backup. Retention by count passes over it.
 */
public record BackupPoint(long historyId, long index, long timestampMs, long takenMs, String snapshot, boolean isSalvaged, boolean isCounted) {
    String name() {
        return new BackupName(snapshot, index).toString();
    }

    BackupPoint withSnapshot(final String name) {
        return new BackupPoint(historyId, index, timestampMs, takenMs, name, isSalvaged, isCounted);
    }
}
