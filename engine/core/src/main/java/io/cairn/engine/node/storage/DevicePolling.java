package io.cairn.engine.node.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.IdleKind;

/** Whether threads may poll a fast device instead of sleeping. */
final class DevicePolling {
    private DevicePolling() {
    }

    /** Polling would use up a CPU quota, and whoever parks the Sequencer does not want cores to be kept busy. */
    static boolean isAllowed(final EffectiveConfiguration configuration) {
        return CacheSize.LIMITS.cores() == CacheSize.LIMITS.machineCores() &&
            configuration.choice(ConfigKeys.IDLE_SEQUENCER, IdleKind.class) != IdleKind.PARK;
    }
}
