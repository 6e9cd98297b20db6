package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.snapshot.plan.FallbackMode;
import io.cairn.wal.WriteAheadLog;

import java.util.stream.Stream;

/**
 * Computes how many entries before a snapshot are kept in the log for slow followers and change streams. The log itself enforces
 * {@code log.trailing.bytes}.
 */
public final class LogRetention {
    /** Unless settings ask for less, only a user's compaction or a shortage of space deletes any of these newest bytes of records. */
    private static final long RECENT_BYTES = 16 << 20;
    /** They take at most this share of the free space, because a closed store cannot give them up when its neighbours need the room. */
    private static final int FREE_SPACE_DIVISOR = 64;
    /** A log of mostly empty segments goes back only this many of them, so that starts alone do not grow it. Each holds 64 terms. */
    private static final int NEARLY_EMPTY_SEGMENTS_MAX = 2;

    private LogRetention() {
    }

    /**
     * Returns the index before which the log may be compacted, at most {@code coveredIndex}. It keeps {@code log.trailing.entries}, limited by
     * {@code log.trailing.bytes.max}. The byte limit counts back from the newest snapshot, because the log kept for the fallback snapshot serves
     * followers too. This method parses the keys, so do not call it in every duty cycle.
     *
     * @param coveredIndex recovery needs no entry before this index.
     * @param newestIndex the index of the newest snapshot.
     */
    public static long compactableIndex(
        final EffectiveConfiguration configuration, final WriteAheadLog log, final long coveredIndex, final long newestIndex) {
        final long entriesIndex = Math.max(0, coveredIndex - configuration.integer(ConfigKeys.LOG_TRAILING_ENTRIES));
        final boolean areEntriesExplicit = isSetByUser(configuration, ConfigKeys.LOG_TRAILING_ENTRIES);
        final long byEntries = areEntriesExplicit ? entriesIndex : Math.min(entriesIndex, log.firstIndexKeepingRecords(RECENT_BYTES));

        // A long segment that was rolled early can use up the byte limit with a few records.
        final long bytesMax = configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES_MAX);
        final long byBytes = bytesMax == 0 ? 0 :
            Math.min(log.firstIndexKeeping(newestIndex, bytesMax), log.firstIndexKeepingRecords(Math.min(bytesMax, RECENT_BYTES)));

        final boolean isMostlyEmpty = log.nearlyEmptyBytesBefore(coveredIndex) > log.sizeBytesBefore(coveredIndex) / 2;
        final boolean limitsTerms = isMostlyEmpty && !isExplicit(configuration);
        final long byTerms = limitsTerms ? log.firstIndexKeepingNearlyEmpty(coveredIndex, NEARLY_EMPTY_SEGMENTS_MAX) : 0;
        return Math.min(coveredIndex, Math.max(byEntries, Math.max(byBytes, byTerms)));
    }

    /** Returns the index from which even an idle or closing node keeps its log, for subscribers and backups that are not connected. */
    public static long firstRecentIndex(final WriteAheadLog log, final long freeBytes) {
        return log.firstIndexKeepingRecords(Math.min(RECENT_BYTES, freeBytes / FREE_SPACE_DIVISOR));
    }

    /**
     * Returns true if the user, rather than a profile, has set a {@code log.trailing} key. The trailing log is then kept even when the node would
     * otherwise reclaim its disk space.
     */
    public static boolean isExplicit(final EffectiveConfiguration configuration) {
        return Stream.of(ConfigKeys.LOG_TRAILING_ENTRIES, ConfigKeys.LOG_TRAILING_BYTES_MAX, ConfigKeys.LOG_TRAILING_BYTES)
            .anyMatch(key -> isSetByUser(configuration, key));
    }

    /** Interprets {@code snapshot.fallback}. If the user has not chosen, an older release or another profile may have kept a fallback. */
    public static FallbackMode fallbackMode(final EffectiveConfiguration configuration) {
        return switch (configuration.text(ConfigKeys.SNAPSHOT_FALLBACK)) {
            case "true" -> FallbackMode.MANDATORY;
            case "false" -> isSetByUser(configuration, ConfigKeys.SNAPSHOT_FALLBACK) ? FallbackMode.NONE : FallbackMode.INHERITED;
            default -> FallbackMode.OPTIONAL;
        };
    }

    private static boolean isSetByUser(final EffectiveConfiguration configuration, final ConfigKey key) {
        return configuration.setting(key).layer().compareTo(EffectiveConfiguration.Layer.PROFILE) > 0;
    }

    /** Returns the bytes that compaction could free: the segments before {@link #compactableIndex}, less {@code log.trailing.bytes}. */
    static long compactableBytes(
        final EffectiveConfiguration configuration, final WriteAheadLog log, final long coveredIndex, final long newestIndex) {
        final long bytes = log.sizeBytesBefore(compactableIndex(configuration, log, coveredIndex, newestIndex));
        return Math.max(0, bytes - configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES));
    }
}
