package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;

import java.util.List;
import java.util.Map;

import static io.cairn.engine.config.ConfigKeys.IDLE_APPLIER;
import static io.cairn.engine.config.ConfigKeys.IDLE_DRIVER;
import static io.cairn.engine.config.ConfigKeys.IDLE_SNAPSHOTTER;
import static io.cairn.engine.config.ConfigKeys.THREADING_MODE;
import static io.cairn.engine.config.ConfigKeys.WAL_PRETOUCH;
import static io.cairn.engine.config.ConfigKeys.WAL_SEGMENTS_AHEAD;
import static io.cairn.engine.config.ThreadChoice.DEDICATED_CORES_MIN;

/**
 * Adapts a profile to the available cores, leaving one for the application. Profile values that need more cores revert to their defaults, and their
 * origin text records why. Values set by the user never change, and their spinning threads get cores first.
 */
final class ProfileFit {
    /** Keys by which a profile adds background work. That work pays off only if it has a spare core. */
    private static final List<ConfigKey> BACKGROUND_KEYS = List.of(IDLE_SNAPSHOTTER, WAL_SEGMENTS_AHEAD, WAL_PRETOUCH);

    private final EffectiveConfiguration configuration;
    private final Map<ConfigKey, Setting> settings;
    private final ProcessLimits limits;

    private ProfileFit(final EffectiveConfiguration configuration, final Map<ConfigKey, Setting> settings) {
        this.configuration = configuration;
        this.settings = settings;
        limits = configuration.limits();
    }

    /** Modifies {@code settings}, the map that backs {@code configuration}. */
    static void apply(final EffectiveConfiguration configuration, final Map<ConfigKey, Setting> settings) {
        final ProfileFit fit = new ProfileFit(configuration, settings);
        fit.fitMode();
        fit.fitSpinning();
    }

    private void fitMode() {
        final ThreadChoice wanted = threads();
        // idle.applier has an effect in dedicated mode only.
        final boolean userSpinsApplier = !isFromProfile(IDLE_APPLIER) && wanted.spins(IDLE_APPLIER);
        if (wanted.mode() == ThreadingMode.DEDICATED && isFromProfile(THREADING_MODE) && limits.cores() < DEDICATED_CORES_MIN && !userSpinsApplier) {
            revertToDefault(THREADING_MODE, DEDICATED_CORES_MIN);
            BACKGROUND_KEYS.stream().filter(this::isFromProfile).forEach(key -> revertToDefault(key, DEDICATED_CORES_MIN));
        }
    }

    /** Lets all agents spin or none, because a command passes through each of them. The media driver spins only if cores remain after that. */
    private void fitSpinning() {
        final ThreadChoice wanted = threads();
        final boolean isDriverOpen = isFromProfile(IDLE_DRIVER) && wanted.spins(IDLE_DRIVER);
        final int driverThreads = isDriverOpen ? wanted.threads(IDLE_DRIVER) : 0;
        final int agentCores = Math.max(wanted.spinningThreads() - driverThreads + 1, coresMinForSpinning());
        if (agentCores > limits.cores()) {
            ThreadChoice.IDLE_KEYS.stream().filter(key -> key != IDLE_DRIVER && isFromProfile(key) && wanted.spins(key))
                .forEach(key -> revertToDefault(key, agentCores));
        }
        final int allCores = agentCores + Math.max(1, driverThreads);
        if (isDriverOpen && allCores > limits.cores()) {
            revertToDefault(IDLE_DRIVER, allCores);
        }
    }

    /** On two cores a spinning thread would compete with the callers that run the engine, or with the other agent. */
    private int coresMinForSpinning() {
        return switch (configuration.choice(THREADING_MODE, ThreadingMode.class)) {
            case AUTO, CALLERS, DEDICATED -> DEDICATED_CORES_MIN;
            case SHARED, SINGLE, INVOKER -> 1;
        };
    }

    /** Returns the threads of a cluster member, which are a superset of those of a single node. */
    private ThreadChoice threads() {
        return ThreadChoice.of(configuration, true, true);
    }

    private boolean isFromProfile(final ConfigKey key) {
        return settings.get(key).layer() == Layer.PROFILE;
    }

    private void revertToDefault(final ConfigKey key, final int coresNeeded) {
        final Setting wanted = settings.get(key);
        if (!wanted.value().equals(key.defaultValue())) {
            final String origin = wanted.origin() + " uses " + wanted.value() + " from " + coresNeeded + " cores on, but " +
                (limits.cores() < limits.machineCores() ? "the process is limited to " : "the machine has ") + limits.cores();
            settings.put(key, new Setting(key.defaultValue(), origin, Layer.PROFILE));
        }
    }
}
