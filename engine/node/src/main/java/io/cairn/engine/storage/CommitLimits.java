package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.fsm.Limits;

/**
 * Derives the limits on commands and values from {@code wal.record.max}. While that is {@code auto}, its value is a member's limit, for which the
 * rings and segments are sized. A single node then takes longer commands too, and finds room for each when it comes.
 */
public final class CommitLimits {
    /** The space in a log record besides the value: a 1 KiB key, the command's fields and a session header. */
    private static final int COMMAND_OVERHEAD = Limits.BASE_KEY_BYTES_MAX + 256;

    private CommitLimits() {
    }

    /** Returns the most bytes of a command. */
    public static int commitBytesMax(final EffectiveConfiguration configuration, final boolean isMember) {
        final boolean isAuto = configuration.setting(ConfigKeys.WAL_RECORD_MAX).layer() == EffectiveConfiguration.Layer.DEFAULT;
        return isAuto && !isMember ? Limits.COMMIT_BYTES_MAX : (int)configuration.sizeBytes(ConfigKeys.WAL_RECORD_MAX);
    }

    /**
     * Returns the most bytes of a value, which is what fits into a command together with a 1 KiB key.
     *
     * @param takesLongValues true for the key-value machine on a single node. Elsewhere a value must also fit in a reply ring.
     */
    public static int valueBytesMax(final EffectiveConfiguration configuration, final boolean takesLongValues) {
        final int bytes = Math.max(1, commitBytesMax(configuration, !takesLongValues) - COMMAND_OVERHEAD);
        return takesLongValues ? bytes : Math.min(bytes, Limits.CLUSTER_VALUE_BYTES_CAP);
    }
}
