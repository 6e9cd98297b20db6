package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.versions.VersionScan;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ScanCursor;
import io.cairn.fsm.ScanRange;

import java.util.HexFormat;

/**
 * Keeps a single node from becoming a member while it holds a value that the cluster would refuse. No remote client could read that row, or scan
 * past it. The check changes no file, so the directory stays a single node's. Not thread-safe.
 */
final class LongValueCheck {
    private static final int SHOWN_KEY_BYTES_MAX = 32;

    private final int valueBytesMax;
    private long count;
    private int longestBytes;
    private String longestRow;

    private LongValueCheck(final int valueBytesMax) {
        this.valueBytesMax = valueBytesMax;
    }

    /**
     * Replays the log and reads the leaves of all tables.
     *
     * @param member the settings with which the directory was opened. Nothing may be appended meanwhile.
     */
    static void run(final NodeSettings member) {
        final LongValueCheck check = new LongValueCheck(member.valueBytesMax());
        final LogReplayContext context = new LogReplayContext().allowWriter().from(LogReplayContext.FROM_LATEST)
            .dataDirectory(member.dataDirectory()).configuration(member.configuration()).storageIo(member.storageIo());
        try (LogReplay replay = LogReplay.open(context)) {
            while (replay.next()) {
                // A later entry may delete a long value, so only the last state counts.
            }
            try (ViewVersion state = ViewVersion.local(replay.readView(0))) {
                VersionScan.tables(state).forEach((name, id) -> check.scan(name, state.view().scan(id, new ScanRange())));
            }
        }
        if (check.count > 0) {
            throw new EngineException(member.dataDirectory() + ": " + check.describe());
        }
    }

    private void scan(final String table, final ScanCursor rows) {
        while (rows.next()) {
            final int length = rows.valueLength();
            count += length > valueBytesMax ? 1 : 0;
            if (length > Math.max(valueBytesMax, longestBytes)) {
                final byte[] shown = new byte[Math.min(rows.keyLength(), SHOWN_KEY_BYTES_MAX)];
                rows.key().getBytes(0, shown);
                longestBytes = length;
                longestRow = "table '" + table + "', key 0x" + HexFormat.of().formatHex(shown);
            }
        }
    }

    private String describe() {
        return "this cluster takes values of up to " + valueBytesMax + " bytes, and the single node has " + count + " longer, up to " + longestBytes +
            " bytes (" + longestRow + "); open it as a single node, and split or delete them" +
            (longestBytes > Limits.CLUSTER_VALUE_BYTES_CAP ? "" : ", or raise wal.record.max on every member");
    }
}
