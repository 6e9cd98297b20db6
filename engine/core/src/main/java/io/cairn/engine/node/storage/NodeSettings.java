package io.cairn.engine.node.storage;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateMachine;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

import java.nio.file.Path;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What one node is made of, concluded.
 *
 * @param dataDirectory        where everything is.
 * @param configuration        every setting.
 * @param stateMachineName     written into snapshots.
 * @param stateMachineSupplier called once, and again for each snapshot that is installed while the node runs.
 * @param storageIo            way to the file system.
 * @param epochClock           wall clock.
 * @param nanoClock            monotonic clock.
 * @param threadFactory        makes the agents' threads.
 * @param failureHandler       told once when the node stops by itself.
 * @param backgroundThreads    false where no thread may be started: the engine is driven by hand.
 * @param scheduleSeed         then draws which agent runs next.
 * @param slowAgent            the one that gets far fewer turns than the others then; −1 for none.
 * @param newClusterId         what a directory is formatted with; 0 for one of its own.
 * @param member               true for a member of a cluster, which can ask others for what it lost.
 */
public record NodeSettings(
    Path dataDirectory,
    EffectiveConfiguration configuration,
    String stateMachineName,
    Supplier<StateMachine> stateMachineSupplier,
    StorageIo storageIo,
    EpochClock epochClock,
    NanoClock nanoClock,
    ThreadFactory threadFactory,
    Consumer<Throwable> failureHandler,
    boolean backgroundThreads,
    long scheduleSeed,
    int slowAgent,
    long newClusterId,
    boolean member) {

    /** The key-value machine, which any thread may run. */
    public static final Supplier<StateMachine> KEY_VALUE_MACHINE = KeyValueStateMachine::new;
    /** The name of the built-in machine. */
    public static final String KEY_VALUE_NAME = "key-value";

    /** @return true if the state is in the key-value machine's form. */
    public boolean isKeyValue() {
        return KEY_VALUE_NAME.equals(stateMachineName);
    }

    /** The simulator passes its hooks with its clock, so that the public context needs no setting for them. */
    public SimulationHooks hooks() {
        return nanoClock instanceof SimulationHooks hooks ? hooks : SimulationHooks.NONE;
    }

    /** @return the threads of this node. */
    public ThreadChoice threads() {
        return ThreadChoice.of(configuration, member, stateMachineSupplier == KEY_VALUE_MACHINE);
    }
}
