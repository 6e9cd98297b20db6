package io.cairn.bench.weather;

import io.cairn.bench.process.Threads;

import java.io.IOException;
import java.nio.file.Path;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * One kind of bad weather. Its methods are called in this order. An {@link IOException} means that the fault could not be set up. It need not clean
 * up within the trial's namespaces, because {@link TrialProcess} does.
 */
interface Fault {
    long DURATION_NS = SECONDS.toNanos(8);

    /** Changes how the trial's JVM is started. Only this method and {@link #cleanUp} run in the comparison's process. */
    default void wrap(final ProcessBuilder trial, final Path directory) throws IOException {
    }

    /** Runs before the store starts. */
    default void prepare(final Setup setup) throws IOException {
    }

    /** Runs when the store serves, before the load starts. */
    default void begin(final Deployment deployment, final Workload workload) throws IOException {
    }

    /** Runs beside the load, which is measured until it returns. */
    default void run(final Deployment deployment) throws IOException {
        Threads.sleep(DURATION_NS);
    }

    /** Ends the fault, if it is of a kind that passes. */
    default void end() {
    }

    /** Returns true if there is evidence that the store has met the fault. It is also called if the store has failed. */
    boolean hasTakenEffect(Setup setup) throws IOException;

    /** Returns true if a correct store may fail calls during the fault, or stop so that it gets restarted. */
    default boolean allowsOutage() {
        return false;
    }

    /** Removes what {@link #wrap} has made outside the trial's directory, once the trial's processes have ended. */
    default void cleanUp(final Path directory) throws IOException {
    }
}
