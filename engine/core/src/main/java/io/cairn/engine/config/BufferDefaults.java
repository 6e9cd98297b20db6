package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;
import org.agrona.BitUtil;
import org.agrona.SystemUtil;

import java.util.List;
import java.util.Map;

/** Raises the default sizes of segments, rings and term buffers to fit the largest record. Sizes that the user set are left unchanged. */
final class BufferDefaults {
    private BufferDefaults() {
    }

    static void apply(final Map<ConfigKey, Setting> settings) {
        final long recordBytesMax = ConfigKeys.WAL_RECORD_MAX.parseLong(settings.get(ConfigKeys.WAL_RECORD_MAX).value());
        raise(settings, ConfigKeys.WAL_SEGMENT_SIZE, ConfigValidator.segmentBytesMin(recordBytesMax));
        for (final ConfigKey key : List.of(ConfigKeys.INGRESS_RING_SIZE, ConfigKeys.REPLY_RING_SIZE, ConfigKeys.CLUSTER_LOG_TERM)) {
            raise(settings, key, ConfigValidator.ringBytesMin(recordBytesMax));
        }
    }

    private static void raise(final Map<ConfigKey, Setting> settings, final ConfigKey key, final long bytesMin) {
        final Setting setting = settings.get(key);
        if (setting.layer().compareTo(Layer.PROFILE) <= 0 && key.parseLong(setting.value()) < bytesMin) {
            final String size = SystemUtil.formatSize(BitUtil.findNextPositivePowerOfTwo(bytesMin));
            settings.put(key, new Setting(size, "raised for " + ConfigKeys.WAL_RECORD_MAX, Layer.PROFILE));
        }
    }
}
