package io.cairn.engine.node.backup;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a backup: that of its snapshot, followed by {@code +INDEX} if log entries follow. Several backups can start from one snapshot.
 *
 * <p>Without the suffix, a restore gives only the snapshot, and warns. The empty snapshot of a young store cannot be restored alone, nor can an old
 * snapshot that is kept only for the pages that newer ones need.
 *
 * @param index the last entry.
 */
public record BackupName(String snapshot, long index) {
    private static final Pattern NAME = Pattern.compile("((0\\d{18})-\\d+-\\d+)(?:\\+(\\d{1,18}))?");

    /** Any other text is taken for a snapshot with the index −1, which will not be found. */
    public static BackupName parse(final String name) {
        final Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return new BackupName(name, -1);
        }
        return new BackupName(parts.group(1), Long.parseLong(Objects.requireNonNullElse(parts.group(3), parts.group(2))));
    }

    boolean hasLog() {
        return index != parse(snapshot).index;
    }

    @Override
    public String toString() {
        return hasLog() ? snapshot + "+" + index : snapshot;
    }
}
