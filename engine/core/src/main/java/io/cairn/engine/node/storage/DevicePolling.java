package io.cairn.engine.node.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;

/** Whether threads may poll a fast device instead of sleeping. */
final class DevicePolling {
    private DevicePolling() {
    }

    /** Polling would use up a CPU quota, and whoever parks the Sequencer does not want cores to be kept busy. */
    static boolean isAllowed(final EffectiveConfiguration configuration) {
        return CacheSize.LIMITS.cores() == CacheSize.LIMITS.machineCores() &&
            configuration.choice(ConfigKeys.IDLE_SEQUENCER, IdleKind.class) != IdleKind.PARK;
    }

    /** A Syncer with a thread of its own does not poll: the Sequencer appends to the page meanwhile, which the fsync then writes again. */
    static boolean suitsWrites(final NodeSettings settings) {
        final EffectiveConfiguration configuration = settings.configuration();
        final ThreadingMode mode = ThreadChoice.of(
            configuration.choice(ConfigKeys.THREADING_MODE, ThreadingMode.class),
            configuration.choice(ConfigKeys.DURABILITY, Durability.class),
            Runtime.getRuntime().availableProcessors(),
            settings.member(),
            settings.stateMachineSupplier() == NodeSettings.KEY_VALUE_MACHINE);
        return settings.backgroundThreads() && isAllowed(configuration) && settings.syncsInline(mode);
    }
}
