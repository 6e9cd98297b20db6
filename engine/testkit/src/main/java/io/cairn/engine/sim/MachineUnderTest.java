package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;
import io.cairn.engine.history.Operation;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** Plugs a state machine into the simulator, with its client workload and its own invariants. Each run has one instance. Single-threaded. */
interface MachineUnderTest {
    /** Configures the engine context of a member that is about to start. */
    void configure(int member, EngineContext context);

    /** Creates the workload of one simulated client. */
    Workload newWorkload(int client, SplittableRandom random, LongSupplier clock, Coverage coverage);

    /**
     * Runs the final checks after the faults are healed and the clients are idle.
     *
     * @param members the ids of the members that have converged to the same index.
     * @throws AssertionError if an invariant is violated.
     */
    void verify(List<Integer> members);

    /** Resets the expected state after a restore from backup. Only the key-value machine supports this. */
    default void onRestored(final Rows rows) {
        throw new UnsupportedOperationException();
    }

    /** Returns true if the member has not yet been restarted with the new version of the machine. */
    default boolean runsOldCode(final int member) {
        return false;
    }

    /** Makes the member run the machine's new version from its next start. */
    default void installNewCode(final int member) {
        throw new UnsupportedOperationException();
    }

    /** Returns false while the healed cluster must still complete a step for this machine, such as a version upgrade. */
    default boolean isSettled() {
        return true;
    }

    /** Returns true if the run includes floods and a {@link SickMinority}. */
    default boolean takesExtraLoad() {
        return true;
    }

    /** Returns a command of a custom machine for a client that does not wait for the reply, or null if the run has had enough of them. */
    default byte[] floodCommand(final SplittableRandom random) {
        throw new UnsupportedOperationException();
    }

    /** Returns true if the machine's own state and commands are known to fit the simulator's small volumes. */
    default boolean fitsSmallVolume() {
        return true;
    }

    /** Returns true if the machine's snapshots have files of its own, for which no command reserves room. */
    default boolean hasOwnFiles() {
        return false;
    }

    /** Returns true if the machine has {@link GrowingJobs}. */
    default boolean hasJobs() {
        return false;
    }

    /** Returns the command that starts or stops those jobs. The caller sends it once. */
    default byte[] jobsCommand(final boolean isStart) {
        throw new UnsupportedOperationException();
    }

    /** Records that a leader whose log ended at this index had no room for a tick. */
    default void onTickWithheld(final long index) {
    }

    /** Returns true if timers are set that may keep the members from reaching one index. */
    default boolean hasTimers() {
        return false;
    }

    /** Stops the ticks for those timers, until a client starts an operation. */
    default void holdTimers() {
    }

    /** Returns where subscribers record the machine's events, or null if the run has no subscribers. */
    default EventHistory events() {
        return null;
    }

    /** Returns the list in which clients record operations for the linearizability check. Only the key-value machine has one. */
    default List<Operation> history() {
        throw new UnsupportedOperationException();
    }

    /** Returns the number of client operations, including those with an unknown outcome. */
    long operationCount();

    /** Returns true for the built-in key-value machine, to which other checkers and fault injectors may also send commands. */
    default boolean isKeyValue() {
        return false;
    }

    /** Returns the number of keys for which the linearizability check exceeded its budget. */
    default int undecidedCount() {
        return 0;
    }

    /** Returns instructions for reproducing the run with this seed. */
    default String replayCommand(final long seed) {
        return "bench/bin/cairn-bench simulate --seed " + seed;
    }
}
