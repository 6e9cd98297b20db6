package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;
import org.agrona.SystemUtil;

import java.util.Map;

import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_READ_THREADS;
import static io.cairn.engine.config.ConfigKeys.STATE_CACHE_SIZE;

/**
 * Defaults and values of a profile, made smaller where the process may have less than the machine has. A value that the user set is not changed.
 * {@link ProfileFit} does the same for threading and idle strategies.
 */
final class LimitedDefaults {
    /** Code, stacks and rings of a node, and the files of the media driver where it has two peers. */
    private static final long OVERHEAD_BYTES = 256L << 20;
    /** However little there is, the state gets a part of it. */
    private static final int SHARE_MIN = 8;
    private static final int MIB_SHIFT = 20;

    private final Map<ConfigKey, Setting> settings;
    private final ProcessLimits limits;

    private LimitedDefaults(final Map<ConfigKey, Setting> settings, final ProcessLimits limits) {
        this.settings = settings;
        this.limits = limits;
    }

    static void apply(final Map<ConfigKey, Setting> settings, final ProcessLimits limits, final long heapBytes) {
        final LimitedDefaults defaults = new LimitedDefaults(settings, limits);
        if (limits.isMemoryLimited()) {
            defaults.limitCache(heapBytes);
        }
        if (limits.cores() < limits.machineCores()) {
            defaults.limitReadThreads();
        }
    }

    /** Half of what the heap leaves. The rest is for the kernel's cache of the log and the snapshots, which counts against the limit too. */
    private void limitCache(final long heapBytes) {
        final long bytes = Math.max((limits.memoryBytes() - heapBytes - OVERHEAD_BYTES) / 2, limits.memoryBytes() / SHARE_MIN);
        put(STATE_CACHE_SIZE, Math.max(1, bytes >> MIB_SHIFT) + "m", "memory limit of " + written(limits.memoryBytes()));
    }

    private void limitReadThreads() {
        final String origin = "limit of " + ThreadChoice.coresText(limits.cores());
        if (SNAPSHOT_READ_THREADS.parseLong(settings.get(SNAPSHOT_READ_THREADS).value()) > limits.cores()) {
            put(SNAPSHOT_READ_THREADS, Integer.toString(limits.cores()), origin);
        }
    }

    private void put(final ConfigKey key, final String value, final String origin) {
        if (settings.get(key).layer().compareTo(Layer.PROFILE) <= 0) {
            settings.put(key, new Setting(value, origin, Layer.PROFILE));
        }
    }

    static String written(final long bytes) {
        return SystemUtil.formatSize(bytes >> MIB_SHIFT << MIB_SHIFT);
    }
}
