package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;
import org.agrona.BitUtil;
import org.agrona.SystemUtil;

import java.util.List;
import java.util.Map;

import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_READ_THREADS;

/**
 * Computes the values of keys that are {@code auto}, from the process's limits and from other keys. Values set by the user are never changed.
 * {@link ProfileFit} does the same for threading and idle strategies.
 */
record AutoValues(Map<ConfigKey, Setting> settings, ProcessLimits limits) {
    private static final int MIB_SHIFT = 20;

    static void apply(final Map<ConfigKey, Setting> settings, final ProcessLimits limits) {
        final AutoValues defaults = new AutoValues(settings, limits);
        if (limits.cores() < limits.machineCores()) {
            defaults.limitReadThreads();
        }
        defaults.fitLargestRecord();
        defaults.disableConflictingDefaults();
    }

    private void limitReadThreads() {
        final String origin = "limit of " + ThreadChoice.coresText(limits.cores());
        if (number(SNAPSHOT_READ_THREADS) > limits.cores()) {
            put(SNAPSHOT_READ_THREADS, Integer.toString(limits.cores()), origin);
        }
    }

    /** Raises the sizes of segments, rings and term buffers to fit the largest record. */
    private void fitLargestRecord() {
        final long recordBytesMax = number(ConfigKeys.WAL_RECORD_MAX);
        raiseToAtLeast(ConfigKeys.WAL_SEGMENT_SIZE, ConfigValidator.segmentBytesMin(recordBytesMax));
        for (final ConfigKey key : List.of(ConfigKeys.INGRESS_RING_SIZE, ConfigKeys.REPLY_RING_SIZE, ConfigKeys.CLUSTER_LOG_TERM)) {
            raiseToAtLeast(key, ConfigValidator.ringBytesMin(recordBytesMax));
        }
    }

    private void raiseToAtLeast(final ConfigKey key, final long bytesMin) {
        if (number(key) < bytesMin) {
            put(key, SystemUtil.formatSize(BitUtil.findNextPositivePowerOfTwo(bytesMin)), "raised for " + ConfigKeys.WAL_RECORD_MAX);
        }
    }

    /** Disables defaults that would override the user's choice of log retention or snapshot triggers. */
    private void disableConflictingDefaults() {
        if (settings.get(ConfigKeys.LOG_TRAILING_ENTRIES).isSetByUser()) {
            put(ConfigKeys.LOG_TRAILING_BYTES_MAX, "0", "off because " + ConfigKeys.LOG_TRAILING_ENTRIES + " is set");
        }
        // A user who disables the ratio wants snapshots only at their own limits or schedule.
        if (Double.parseDouble(settings.get(ConfigKeys.SNAPSHOT_TRIGGER_RATIO).value()) == 0) {
            List.of(ConfigKeys.SNAPSHOT_TRIGGER_REPLAY, ConfigKeys.SNAPSHOT_TRIGGER_IDLE, ConfigKeys.SNAPSHOT_CLOSE_TIMEOUT)
                .forEach(key -> put(key, "0", "off because " + ConfigKeys.SNAPSHOT_TRIGGER_RATIO + " is off"));
        }
    }

    private long number(final ConfigKey key) {
        return key.parseLong(settings.get(key).value());
    }

    private void put(final ConfigKey key, final String value, final String origin) {
        if (!settings.get(key).isSetByUser()) {
            settings.put(key, new Setting(value, origin, Layer.PROFILE));
        }
    }

    static String formatSize(final long bytes) {
        return SystemUtil.formatSize(bytes >> MIB_SHIFT << MIB_SHIFT);
    }
}
