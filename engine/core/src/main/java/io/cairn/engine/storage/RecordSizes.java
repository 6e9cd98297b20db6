package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;

/** Determines the largest log record that a cluster can replicate during a rolling upgrade. */
public final class RecordSizes {
    /** The default of {@code wal.record.max} in releases at the base feature level. A follower rejects records above its own limit. */
    private static final int BASE_DEFAULT_BYTES = 1536 << 10;

    private RecordSizes() {
    }

    /** Returns the largest payload that a member at the base feature level would accept if it had this member's settings. */
    public static int baseRecordBytesMax(final EffectiveConfiguration configuration) {
        final boolean isDefault = configuration.setting(ConfigKeys.WAL_RECORD_MAX).layer() == EffectiveConfiguration.Layer.DEFAULT;
        return isDefault ? BASE_DEFAULT_BYTES : (int)configuration.sizeBytes(ConfigKeys.WAL_RECORD_MAX);
    }
}
