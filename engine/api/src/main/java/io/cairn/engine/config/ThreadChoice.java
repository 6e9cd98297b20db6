package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Setting;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

import static io.cairn.engine.config.ConfigKeys.CLUSTER_DRIVER;
import static io.cairn.engine.config.ConfigKeys.DURABILITY;
import static io.cairn.engine.config.ConfigKeys.IDLE_APPLIER;
import static io.cairn.engine.config.ConfigKeys.IDLE_DRIVER;
import static io.cairn.engine.config.ConfigKeys.IDLE_SEQUENCER;
import static io.cairn.engine.config.ConfigKeys.IDLE_SNAPSHOTTER;
import static io.cairn.engine.config.ConfigKeys.IDLE_SYNCER;
import static io.cairn.engine.config.ConfigKeys.SYNCER_THREAD;
import static io.cairn.engine.config.ConfigKeys.THREADING_MODE;

/**
 * Decides which threads a node runs. It resolves {@code auto} for the available cores, and determines which threads spin. The engine, its warnings
 * and the tools all use this class. Immutable.
 *
 * <p>On a single node with the key-value machine, callers do their own writes, which saves a thread switch on any number of cores. Otherwise the
 * Syncer has its own thread, so that commands and messages are handled during an fsync. The exception is a custom machine on one or two cores, where
 * threads that outnumber the cores would wait milliseconds for a time slice.
 *
 * @hidden
 */
public final class ThreadChoice {
    /** One core each for the Sequencer, the Applier and the application. */
    static final int DEDICATED_CORES_MIN = 3;
    static final List<ConfigKey> IDLE_KEYS = List.of(IDLE_SEQUENCER, IDLE_APPLIER, IDLE_SYNCER, IDLE_SNAPSHOTTER, IDLE_DRIVER);

    private static final int DEDICATED_DRIVER_THREADS = 3;

    private final EffectiveConfiguration configuration;
    private final boolean isMember;
    private final Durability durability;
    private final ThreadingMode mode;

    private ThreadChoice(final EffectiveConfiguration configuration, final boolean isMember, final boolean isMovable) {
        this.configuration = configuration;
        this.isMember = isMember;
        durability = configuration.choice(DURABILITY, Durability.class);
        final ThreadingMode configured = configuration.choice(THREADING_MODE, ThreadingMode.class);
        // A spinning Sequencer asks for the pipeline. In callers mode it would only compete with the callers for the writer's lock.
        final boolean wantsPipeline = configured == ThreadingMode.AUTO && spins(IDLE_SEQUENCER) && cores() >= DEDICATED_CORES_MIN;
        mode = wantsPipeline ? ThreadingMode.SHARED : of(configured, durability, cores(), isMember, isMovable);
    }

    /**
     * Resolves the threads of a node from its configuration.
     *
     * @param isMember true for a member of a cluster.
     * @param isMovable true if any thread may run the state machine, as with the key-value machine. A custom one may rely on a single thread.
     */
    public static ThreadChoice of(final EffectiveConfiguration configuration, final boolean isMember, final boolean isMovable) {
        return new ThreadChoice(configuration, isMember, isMovable);
    }

    /**
     * Resolves a threading mode; the result is never {@code auto}.
     *
     * @param configured the value of {@code threading.mode}.
     * @param cores the number of cores that the process may use.
     * @param isMember true for a member of a cluster.
     * @param isMovable true if any thread may run the state machine.
     */
    public static ThreadingMode of(
        final ThreadingMode configured, final Durability durability, final int cores, final boolean isMember, final boolean isMovable) {
        if (configured == ThreadingMode.CALLERS && isMember) {
            return ThreadingMode.SINGLE;
        }
        if (configured != ThreadingMode.AUTO) {
            return configured;
        }
        if (isMember) {
            return ThreadingMode.SHARED;
        }
        if (isMovable) {
            return ThreadingMode.CALLERS;
        }
        return cores < DEDICATED_CORES_MIN && durability == Durability.GROUP ? ThreadingMode.SINGLE : ThreadingMode.SHARED;
    }

    /**
     * Resolves a media driver mode; the result is never {@code auto}. A Sequencer that runs the driver can sleep until a message arrives, whereas a
     * driver thread must poll. So the driver gets a thread only if it and every agent have a core, or if the application decides when the Sequencer
     * runs.
     *
     * @param configured the value of {@code cluster.driver}.
     * @param mode the resolved threading mode.
     * @param cores the number of cores that the process may use.
     */
    public static DriverMode driverOf(final DriverMode configured, final ThreadingMode mode, final int cores) {
        if (configured != DriverMode.AUTO) {
            return configured;
        }
        final boolean hasCore = mode == ThreadingMode.DEDICATED && cores > DEDICATED_CORES_MIN;
        return mode == ThreadingMode.INVOKER || hasCore ? DriverMode.SHARED : DriverMode.INVOKER;
    }

    /** Returns the number of cores that this choice assumes. */
    public int cores() {
        return configuration.limits().cores();
    }

    /** Returns the threading mode in effect, never {@code auto}. */
    public ThreadingMode mode() {
        return mode;
    }

    /** Returns how a member's media driver is run, never {@code auto}. */
    public DriverMode driver() {
        return driverOf(configuration.choice(CLUSTER_DRIVER, DriverMode.class), mode, cores());
    }

    /**
     * Returns true if the thread that appends to the log also fsyncs it. This requires {@code group} durability, where commands wait for the fsync
     * anyway. At the other levels an fsync must not delay commands.
     */
    public boolean syncsInline() {
        return mode != ThreadingMode.DEDICATED && mode != ThreadingMode.SHARED && durability == Durability.GROUP &&
            !configuration.bool(SYNCER_THREAD);
    }

    /** Returns the number of threads that keep a core busy while the node is idle: those with {@code busy-spin} or {@code yield}. */
    public int spinningThreads() {
        int count = 0;
        for (final ConfigKey key : IDLE_KEYS) {
            count += spins(key) ? threads(key) : 0;
        }
        return count;
    }

    /** Returns a one-line warning with a remedy if the spinning threads leave no core for the application. */
    public Optional<String> warning() {
        final int count = spinningThreads();
        if (count < cores()) {
            return Optional.empty();
        }
        final String keys = spinningKeys().stream().map(key -> key + "=" + configuration.text(key)).collect(Collectors.joining(", "));
        return Optional.of(count + (count == 1 ? " spinning thread (" : " spinning threads (") + keys + ") and the application share " +
            coresText(cores()) + ", so commands can wait for milliseconds: use backoff instead, or give the process " + coresText(count + 1));
    }

    /** Describes the threads, for example {@code dedicated, media driver shared, 3 spinning threads (sequencer, applier, driver)}. */
    @Override
    public String toString() {
        final List<String> parts = new ArrayList<>(List.of(ConfigKey.canonicalName(mode)));
        if (isMember) {
            parts.add("media driver " + ConfigKey.canonicalName(driver()));
        }
        final int count = spinningThreads();
        final String agents = spinningKeys().stream().map(key -> key.name().substring("idle.".length())).collect(Collectors.joining(", "));
        parts.add(count == 0 ? "no spinning threads" : count + (count == 1 ? " spinning thread (" : " spinning threads (") + agents + ")");
        return String.join(", ", parts);
    }

    private List<ConfigKey> spinningKeys() {
        return IDLE_KEYS.stream().filter(key -> spins(key) && threads(key) > 0).toList();
    }

    /** Whether the idle strategy of this key never parks. */
    boolean spins(final ConfigKey idleKey) {
        final IdleKind kind = configuration.choice(idleKey, IdleKind.class);
        return kind == IdleKind.BUSY_SPIN || kind == IdleKind.YIELD;
    }

    /** The number of threads that use the idle strategy of this key. */
    int threads(final ConfigKey idleKey) {
        if (idleKey == IDLE_DRIVER) {
            return isMember ? driverThreads() : 0;
        }
        return hasOwnThread(idleKey) ? 1 : 0;
    }

    private int driverThreads() {
        if (driver() == DriverMode.DEDICATED) {
            return DEDICATED_DRIVER_THREADS;
        }
        return driver() == DriverMode.SHARED ? 1 : 0;
    }

    private boolean hasOwnThread(final ConfigKey idleKey) {
        if (idleKey == IDLE_SEQUENCER) {
            return mode != ThreadingMode.INVOKER;
        }
        if (idleKey == IDLE_APPLIER) {
            return mode == ThreadingMode.DEDICATED;
        }
        if (idleKey == IDLE_SYNCER) {
            return !syncsInline();
        }
        return idleKey == IDLE_SNAPSHOTTER;
    }

    /** Appends the resolved value of each {@code auto} setting to its origin text. {@code settings} is the map that backs {@code configuration}. */
    static void explain(final EffectiveConfiguration configuration, final Map<ConfigKey, Setting> settings) {
        final ThreadChoice node = of(configuration, false, true);
        final ThreadChoice member = of(configuration, true, true);
        final String onCores = "; on " + coresText(node.cores()) + ": ";
        if (configuration.choice(CLUSTER_DRIVER, DriverMode.class) == DriverMode.AUTO) {
            append(settings, CLUSTER_DRIVER, onCores + ConfigKey.canonicalName(member.driver()));
        }
        if (configuration.choice(THREADING_MODE, ThreadingMode.class) == ThreadingMode.AUTO) {
            final String others = member.mode == node.mode ? "" : "; in a cluster " + ConfigKey.canonicalName(member.mode) +
                ", with a state machine of one's own " + ConfigKey.canonicalName(of(configuration, false, false).mode);
            append(settings, THREADING_MODE, onCores + ConfigKey.canonicalName(node.mode) + others);
        }
    }

    private static void append(final Map<ConfigKey, Setting> settings, final ConfigKey key, final String text) {
        final Setting setting = settings.get(key);
        settings.put(key, new Setting(setting.value(), setting.origin() + text, setting.layer()));
    }

    static String coresText(final int count) {
        return count + (count == 1 ? " core" : " cores");
    }
}
