package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigurationBuilder;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ProcessLimits;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.StateMachine;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Settings for a {@link StorageEngine}: the data directory, profile, overrides and state machine. Set what differs from the defaults, then pass the
 * context to {@link StorageEngine#launch}. A context can be used only once, and is not thread-safe.
 */
public final class EngineContext {
    /**
     * The id written into the log and snapshot files of every cluster member. It is a constant because a directory is formatted before its cluster is
     * known, and snapshots are copied between members. The real cluster id is in the cluster configuration.
     */
    private static final long MEMBER_LOG_ID = 0x43_4149_524E_4D45L;
    private static final Pattern MACHINE_NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    private final ConfigurationBuilder configurationBuilder = EffectiveConfiguration.builder();
    private Path dataDirectory;
    private Supplier<StateMachine> stateMachineSupplier = NodeSettings.KEY_VALUE_MACHINE;
    private String stateMachineName = NodeSettings.KEY_VALUE_NAME;
    private StorageIo storageIo;
    private EpochClock epochClock = SystemEpochClock.INSTANCE;
    private NanoClock nanoClock = SystemNanoClock.INSTANCE;
    private SimulationHooks hooks = SimulationHooks.NONE;
    private ThreadFactory threadFactory = NodeSettings.DAEMON_THREADS;
    private Consumer<Throwable> failureHandler = cause -> { };
    private boolean backgroundThreads = true;
    private long scheduleSeed;
    private int slowAgent = -1;
    private ClusterContext cluster;
    private boolean isShortLived;
    private boolean isConcluded;

    /** Creates a context with the {@code balanced} profile and the key-value state machine. */
    public EngineContext() {
    }

    NodeSettings conclude() {
        if (isConcluded) {
            throw new EngineException("an engine context can be used once: make a new one for every launch");
        }
        if (dataDirectory == null) {
            throw new EngineException("no data directory: call EngineContext.dataDirectory(path)");
        }
        isConcluded = true;
        return new NodeSettings(
            dataDirectory,
            configurationBuilder.conclude(),
            stateMachineName,
            stateMachineSupplier,
            storageIo == null ? new MappedStorageIo() : storageIo,
            epochClock,
            nanoClock,
            hooks,
            threadFactory,
            failureHandler,
            backgroundThreads,
            scheduleSeed,
            slowAgent,
            cluster == null ? 0 : MEMBER_LOG_ID,
            cluster != null,
            cluster == null ? 0 : cluster.memberId(),
            isShortLived);
    }

    /** Overrides the process's CPU and memory limits, so that simulations do not depend on the host. */
    EngineContext limits(final ProcessLimits value) {
        configurationBuilder.limits(value);
        return this;
    }

    EngineContext hooks(final SimulationHooks value) {
        hooks = value;
        return this;
    }

    EngineContext shortLived() {
        isShortLived = true;
        return this;
    }

    boolean hasBackgroundThreads() {
        return backgroundThreads;
    }

    ClusterContext cluster() {
        return cluster;
    }

    /** Makes the node a member of a cluster. */
    public EngineContext cluster(final ClusterContext value) {
        cluster = value;
        return this;
    }

    /**
     * Sets the data directory, which is created if missing. It holds all files unless {@code wal.dir}, {@code snapshot.dir} or {@code counters.dir}
     * point elsewhere.
     */
    public EngineContext dataDirectory(final Path value) {
        dataDirectory = value;
        return this;
    }

    /**
     * Selects a built-in profile by name. The configuration file and the system property {@code cairn.profile} can also select one. The default is
     * {@code balanced}.
     */
    public EngineContext profile(final String name) {
        configurationBuilder.profile(name);
        return this;
    }

    /** Sets a properties file that overrides keys of the profile. */
    public EngineContext configurationFile(final Path path) {
        configurationBuilder.file(path);
        return this;
    }

    /**
     * Overrides one key. Takes precedence over the profile, the file and system properties.
     *
     * @param key a name from {@link io.cairn.engine.config.ConfigKeys}; see docs/configuration.md.
     * @param value the value, in the syntax of the configuration file.
     */
    public EngineContext set(final String key, final String value) {
        configurationBuilder.set(key, value);
        return this;
    }

    /**
     * Overrides one key. Takes precedence over the profile, the file and system properties.
     *
     * @param value the value, in the syntax of the configuration file.
     */
    public EngineContext set(final ConfigKey key, final String value) {
        configurationBuilder.set(key, value);
        return this;
    }

    /**
     * Replaces the key-value machine with a custom state machine.
     *
     * @param name 1 to 64 letters, digits and {@code . _ -}. It is stored in the directory and its snapshots, so that another machine cannot open
     *     them.
     * @param supplier called at launch, and again whenever a member installs a snapshot from a peer. Two instances then exist briefly; the old one is
     *     closed after the new one has replaced it.
     */
    public EngineContext stateMachine(final String name, final Supplier<StateMachine> supplier) {
        if (!MACHINE_NAME.matcher(name).matches()) {
            throw new EngineException("'" + name + "' cannot name a state machine: use 1 to 64 letters, digits and . _ -");
        }
        stateMachineName = name;
        stateMachineSupplier = Objects.requireNonNull(supplier, "supplier");
        return this;
    }

    /** Replaces file system access, for tests and simulation. */
    public EngineContext storageIo(final StorageIo value) {
        storageIo = value;
        return this;
    }

    /** Replaces the wall clock and the monotonic clock, for tests and simulation. */
    public EngineContext clocks(final EpochClock epoch, final NanoClock nano) {
        epochClock = epoch;
        nanoClock = nano;
        return this;
    }

    /**
     * Runs the engine without any threads, for tests and simulation in invoker mode. Each {@link StorageEngine#doWork} runs one duty cycle of one
     * agent, including the segment allocator and the Snapshotter. The seed chooses the agent, so any interleaving can occur and be reproduced.
     * Counters are kept in memory.
     */
    public EngineContext handDriven(final long seed) {
        backgroundThreads = false;
        scheduleSeed = seed;
        return this;
    }

    /**
     * Like {@link #handDriven(long)}, but schedules one agent much less often, to simulate a slow disk or state machine.
     *
     * @param slow the slow agent: 0 Sequencer, 1 Applier, 2 Syncer, 3 segment allocator, 4 Snapshotter; −1 for none.
     */
    public EngineContext handDriven(final long seed, final int slow) {
        slowAgent = slow;
        return handDriven(seed);
    }

    /**
     * Sets a handler for a fatal error that stops the engine, such as a broken invariant, a failed fsync or an exception from the state machine. The
     * engine then rejects all requests. {@link StorageEngine#failure()} and the error log in the counters file report the same cause.
     *
     * @param value called once, on a thread of its own, for which the thread that hit the error waits up to a second. It may close the engine or
     *     call {@code System.exit}.
     */
    public EngineContext failureHandler(final Consumer<Throwable> value) {
        failureHandler = Objects.requireNonNull(value, "failureHandler");
        return this;
    }

    /**
     * Sets the factory for the engine's threads; the default creates daemon threads. The engine names the threads, and gives minimum priority to
     * those that preallocate segments and write snapshots. Priorities matter only if the JVM passes them to the OS (docs/decisions/pipeline.md).
     * With a factory, this background work has threads of its own, instead of those that the stores of a process share.
     */
    public EngineContext threadFactory(final ThreadFactory value) {
        threadFactory = value;
        return this;
    }
}
