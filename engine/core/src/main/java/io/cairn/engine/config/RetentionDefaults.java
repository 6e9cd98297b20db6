package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;

import java.util.Map;

/** Disables defaults that would override the user's choice of log retention or snapshot triggers. Keys that the user set are left unchanged. */
final class RetentionDefaults {
    private RetentionDefaults() {
    }

    static void apply(final Map<ConfigKey, Setting> settings) {
        if (isSetByUser(settings.get(ConfigKeys.LOG_TRAILING_ENTRIES))) {
            switchOff(settings, ConfigKeys.LOG_TRAILING_BYTES_MAX, ConfigKeys.LOG_TRAILING_ENTRIES + " is set");
        }
        // A user who disables the ratio wants snapshots only at their own limits or schedule.
        if (Double.parseDouble(settings.get(ConfigKeys.SNAPSHOT_TRIGGER_RATIO).value()) == 0) {
            final String reason = ConfigKeys.SNAPSHOT_TRIGGER_RATIO + " is off";
            switchOff(settings, ConfigKeys.SNAPSHOT_TRIGGER_REPLAY, reason);
            switchOff(settings, ConfigKeys.SNAPSHOT_TRIGGER_IDLE, reason);
            switchOff(settings, ConfigKeys.SNAPSHOT_CLOSE_TIMEOUT, reason);
        }
    }

    private static void switchOff(final Map<ConfigKey, Setting> settings, final ConfigKey key, final String reason) {
        if (!isSetByUser(settings.get(key))) {
            settings.put(key, new Setting("0", "off because " + reason, Layer.PROFILE));
        }
    }

    private static boolean isSetByUser(final Setting setting) {
        return setting.layer().compareTo(Layer.PROFILE) > 0;
    }
}
