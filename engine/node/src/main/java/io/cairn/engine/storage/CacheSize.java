package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ProcessLimits;

/** Computes the automatic size of the page cache, which is used if {@code state.cache.size} is 0. */
public final class CacheSize {
    /** The process's resource limits, read only once because reading takes milliseconds and a process may open many nodes. */
    static final ProcessLimits LIMITS = ProcessLimits.current();

    private CacheSize() {
    }

    /** Returns the configured cache size in bytes, or the automatic size if it is 0. */
    public static long automaticBytes(final EffectiveConfiguration configuration) {
        final long bytes = configuration.sizeBytes(ConfigKeys.STATE_CACHE_SIZE);
        return bytes != 0 ? bytes : LIMITS.cacheBytes(Runtime.getRuntime().maxMemory());
    }
}
