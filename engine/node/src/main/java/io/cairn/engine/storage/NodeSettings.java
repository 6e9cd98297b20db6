package io.cairn.engine.storage;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateMachine;
import io.cairn.threads.Threads;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

import java.nio.file.Path;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The validated settings and collaborators of one node.
 *
 * @param stateMachineName the name recorded in snapshots.
 * @param stateMachineSupplier called once at startup, and again for each snapshot installed while the node runs.
 * @param hooks {@link SimulationHooks#NONE} outside the simulator.
 * @param threadFactory creates the agents' threads.
 * @param failureHandler called once if the node stops because of an error.
 * @param backgroundThreads false if the node may start no threads, so that the caller drives the agents.
 * @param scheduleSeed without background threads, seeds the choice of the next agent to run.
 * @param slowAgent without background threads, the agent that gets far fewer turns than the others; −1 for none.
 * @param newClusterId the id with which a new directory is formatted, or 0 to generate one.
 * @param member true for a member of a cluster, which can recover lost data from its peers.
 * @param memberId that member's id; 0 for a single node.
 * @param shortLived true if the node is closed after one command, so that prefetching its page files would not pay off.
 */
public record NodeSettings(
    Path dataDirectory,
    EffectiveConfiguration configuration,
    String stateMachineName,
    Supplier<StateMachine> stateMachineSupplier,
    StorageIo storageIo,
    EpochClock epochClock,
    NanoClock nanoClock,
    SimulationHooks hooks,
    ThreadFactory threadFactory,
    Consumer<Throwable> failureHandler,
    boolean backgroundThreads,
    long scheduleSeed,
    int slowAgent,
    long newClusterId,
    boolean member,
    int memberId,
    boolean shortLived) {

    /** Creates the built-in key-value state machine, which is safe to run on any thread. */
    public static final Supplier<StateMachine> KEY_VALUE_MACHINE = KeyValueStateMachine::new;
    /** The name under which the built-in key-value state machine is recorded in data directories and snapshots. */
    public static final String KEY_VALUE_NAME = "key-value";
    /** The default {@link #threadFactory}. Only a node with this one uses the shared threads for its agents. */
    public static final ThreadFactory DAEMON_THREADS = task -> Threads.daemon(task, "cairn-engine");

    NodeSettings withStorageIo(final StorageIo io) {
        return new NodeSettings(dataDirectory, configuration, stateMachineName, stateMachineSupplier, io, epochClock, nanoClock, hooks, threadFactory,
            failureHandler, backgroundThreads, scheduleSeed, slowAgent, newClusterId, member, memberId, shortLived);
    }

    /** Returns true if the state has the format of the built-in key-value state machine. */
    public boolean isKeyValue() {
        return KEY_VALUE_NAME.equals(stateMachineName);
    }

    /** Returns the most bytes of a command that this node logs. */
    public int commitBytesMax() {
        return CommitLimits.commitBytesMax(configuration, hasClusterLimits());
    }

    /** Returns the most bytes of a value that this node accepts. */
    public int valueBytesMax() {
        return CommitLimits.valueBytesMax(configuration, isKeyValue() && !hasClusterLimits());
    }

    /** The directory of a cluster's only member also opens as a single node. What that writes, the member and its clients must take later. */
    private boolean hasClusterLimits() {
        return member || storageIo.exists(dataDirectory.resolve(BootstrapFile.FILE_NAME));
    }

    /** Returns true if a stored value may be longer than a reply ring carries. */
    public boolean takesLongValues() {
        return !member && isKeyValue();
    }

    /** Resolves the threading mode of this node from its configuration. */
    public ThreadChoice threads() {
        return ThreadChoice.of(configuration, member, stateMachineSupplier == KEY_VALUE_MACHINE);
    }

    /** Returns true if stores write on their callers' threads, without a session. */
    public boolean writesLocally() {
        return threads().mode() == ThreadingMode.CALLERS;
    }

    /** Returns true if the commands and queries of a custom state machine run on their callers' threads. */
    public boolean runsMachineLocally() {
        return stateMachineSupplier != KEY_VALUE_MACHINE && writesLocally();
    }
}
