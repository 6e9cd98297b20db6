package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;
import org.agrona.SystemUtil;

import java.util.Map;

import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_READ_THREADS;
import static io.cairn.engine.config.ConfigKeys.STATE_CACHE_SIZE;

/**
 * Lowers default and profile values to fit the process's memory and CPU limits, as in a container. Values set by the user are never changed.
 * {@link ProfileFit} does the same for threading and idle strategies.
 */
final class LimitedDefaults {
    /** The memory reserved for a node's code, stacks and ring buffers, and for the media driver's files with two peers. */
    private static final long OVERHEAD_BYTES = 256L << 20;
    /** The page cache always gets at least 1 / SHARE_MIN of the memory limit. */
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

    /**
     * Gives the page cache half of the memory left after the heap and the overhead. The rest is for the OS page cache of the log and snapshots, which
     * also counts against the limit.
     */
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
