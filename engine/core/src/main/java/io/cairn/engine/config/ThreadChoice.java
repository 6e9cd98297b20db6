package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Setting;

import java.util.Map;
import java.util.stream.Stream;

/**
 * What {@code threading.mode=auto} comes to. Threads that want more cores than there are wait for time slices, which are milliseconds where a force
 * takes a tenth of one: so on few cores whoever waits for a command does what it takes, the force too. With more cores the next commands are taken
 * while the last ones are forced. A member sends entries while its own force is under way, and hears the others.
 */
public final class ThreadChoice {
    /** One for the client, one for the engine. */
    private static final int FEW_CORES = 2;

    private ThreadChoice() {
    }

    /**
     * @param configured what was asked for.
     * @param durability of the node.
     * @param cores      that the process may use.
     * @param isMember   of a cluster.
     * @param isMovable  whether any thread may run the state machine; one of a user's own may count on always the same.
     * @return what was asked for, or what fits.
     */
    public static ThreadingMode of(
        final ThreadingMode configured, final Durability durability, final int cores, final boolean isMember, final boolean isMovable) {
        if (configured == ThreadingMode.CALLERS && isMember) {
            return ThreadingMode.SINGLE;
        }
        if (configured != ThreadingMode.AUTO) {
            return configured;
        }
        if (isMember || cores > FEW_CORES) {
            return ThreadingMode.SHARED;
        }
        return isMovable ? ThreadingMode.CALLERS : durability == Durability.GROUP ? ThreadingMode.SINGLE : ThreadingMode.SHARED;
    }

    /**
     * A member whose thread receives its messages by itself waits for no other, and can sleep until one comes; a driver thread has to poll. So the
     * driver gets a thread only where every agent has a thread and cores allow it, or where the application runs the Sequencer, at unknown times.
     *
     * @param configured what was asked for.
     * @param mode       of the node's threads.
     * @param cores      that the process may use.
     * @return what was asked for, or who runs the media driver where that was left open.
     */
    public static DriverMode driverOf(final DriverMode configured, final ThreadingMode mode, final int cores) {
        if (configured != DriverMode.AUTO) {
            return configured;
        }
        return mode == ThreadingMode.INVOKER || mode == ThreadingMode.DEDICATED && cores > FEW_CORES ? DriverMode.SHARED : DriverMode.INVOKER;
    }

    /** Says behind the value what it comes to. */
    static void explain(final Map<ConfigKey, Setting> settings, final int cores) {
        final String onCores = " on " + cores + (cores == 1 ? " core: " : " cores: ");
        final Setting driver = settings.get(ConfigKeys.CLUSTER_DRIVER);
        final Setting mode = settings.get(ConfigKeys.THREADING_MODE);
        if (ConfigKey.word(DriverMode.AUTO).equals(driver.value())) {
            final ThreadingMode configured =
                Stream.of(ThreadingMode.values()).filter(each -> ConfigKey.word(each).equals(mode.value())).findFirst().orElse(ThreadingMode.AUTO);
            final DriverMode choice = driverOf(DriverMode.AUTO, configured, cores);
            settings.put(
                ConfigKeys.CLUSTER_DRIVER, new Setting(driver.value(), driver.origin() + ";" + onCores + ConfigKey.word(choice), driver.layer()));
        }
        if (!ConfigKey.word(ThreadingMode.AUTO).equals(mode.value())) {
            return;
        }
        final boolean isForcing = ConfigKey.word(Durability.GROUP).equals(settings.get(ConfigKeys.DURABILITY).value());
        final String own = isForcing ? "single" : "shared";
        final String choice = cores <= FEW_CORES ? "callers; in a cluster shared, with a state machine of one's own " + own : "shared";
        settings.put(ConfigKeys.THREADING_MODE, new Setting(mode.value(), mode.origin() + ";" + onCores + choice, mode.layer()));
    }
}
