package io.cairn.engine.node.storage;

import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.wal.WriteAheadLog;

import java.util.stream.Stream;

/** How much of the log that snapshots cover is kept for slow followers and subscribers. The log itself applies {@code log.trailing.bytes}. */
public final class LogRetention {
    private LogRetention() {
    }

    /**
     * Subtracts {@code log.trailing.entries}, as far as {@code log.trailing.bytes.max} allows. The log that the fallback keeps serves followers too,
     * so the bytes count back from the newest snapshot. It parses both keys, so do not call it in every cycle.
     *
     * @param configuration of the node.
     * @param log           of the node.
     * @param coveredIndex  recovery needs no entry before this one.
     * @param newestIndex   of the newest snapshot.
     * @return the entries before this one may be released; at most {@code coveredIndex}.
     */
    public static long releasableIndex(
        final EffectiveConfiguration configuration, final WriteAheadLog log, final long coveredIndex, final long newestIndex) {
        final long byEntries = Math.max(0, coveredIndex - configuration.integer(ConfigKeys.LOG_TRAILING_ENTRIES));
        final long bytesMax = configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES_MAX);
        return bytesMax == 0 ? byEntries : Math.max(byEntries, Math.min(coveredIndex, log.firstIndexKeeping(newestIndex, bytesMax)));
    }

    /** Whether the user has chosen the trailing log, which is then kept even where disk is to be given back. A profile does not count. */
    public static boolean isExplicit(final EffectiveConfiguration configuration) {
        return Stream.of(ConfigKeys.LOG_TRAILING_ENTRIES, ConfigKeys.LOG_TRAILING_BYTES_MAX, ConfigKeys.LOG_TRAILING_BYTES)
            .anyMatch(key -> isSetByUser(configuration, key));
    }

    /** Whether the user has asked for the fallback, which then stays, with its log, even on a full volume. */
    public static boolean isFallbackRequired(final EffectiveConfiguration configuration) {
        return configuration.bool(ConfigKeys.SNAPSHOT_FALLBACK) && isSetByUser(configuration, ConfigKeys.SNAPSHOT_FALLBACK);
    }

    private static boolean isSetByUser(final EffectiveConfiguration configuration, final ConfigKey key) {
        return configuration.setting(key).layer().compareTo(EffectiveConfiguration.Layer.PROFILE) > 0;
    }

    /** The size of the segments before {@link #releasableIndex}, less those that the log keeps by itself. */
    static long releasableBytes(
        final EffectiveConfiguration configuration, final WriteAheadLog log, final long coveredIndex, final long newestIndex) {
        final long bytes = log.sizeBytesBefore(releasableIndex(configuration, log, coveredIndex, newestIndex));
        return Math.max(0, bytes - configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES));
    }
}
