package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ForceChoice;
import io.cairn.wal.ForceMethod;

/**
 * Maps the setting {@code wal.force.method} to the log's fsync method.
 *
 * <p>For {@code auto}, group commit uses pwrite and fdatasync, which is fastest when every command waits for an fsync. At the other durability levels
 * only the cost of an append matters, so the log writes through its memory mapping and avoids a system call of about a microsecond per batch.
 */
final class SyncMethods {
    private SyncMethods() {
    }

    static ForceMethod of(final EffectiveConfiguration configuration) {
        return switch (configuration.choice(ConfigKeys.WAL_FORCE_METHOD, ForceChoice.class)) {
            case AUTO -> configuration.choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP ?
                ForceMethod.PWRITE_FDATASYNC : ForceMethod.MSYNC_RANGE;
            case MSYNC -> ForceMethod.MSYNC_RANGE;
            case FDATASYNC -> ForceMethod.FDATASYNC;
            case PWRITE -> ForceMethod.PWRITE_FDATASYNC;
        };
    }
}
