package io.cairn.engine.sim;

import io.cairn.fsm.Event;
import io.cairn.fsm.StateMachine;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Tests your own state machine under every fault that the simulator supports. Clusters of production engines and their clients run in one thread, on
 * virtual time, with simulated disks and a simulated network. One seed determines every random choice. See docs/proof.md and docs/testing.md.
 *
 * <pre>{@code
 * new ClusterSimulation<>("bank", Bank::new)
 *     .commands(random -> transfer(random))
 *     .queries(random -> "sum".getBytes(UTF_8))
 *     .answers(exchange -> assertEquals(…))
 *     .invariant(bank -> assertEquals(1_000, bank.sum()))
 *     .run(1, 50);
 * }</pre>
 *
 * <p>Besides the checks that you add, every run verifies these properties:
 * <ul>
 * <li>Each entry gets the same reply on every member, in every replay, and from a reference machine that runs without faults.
 * <li>Clients receive exactly those replies.
 * <li>An operation that starts after another has finished takes effect after it.
 * <li>No command takes effect twice.
 * <li>No timer starves.
 * <li>Each entry emits the same events everywhere, within their limit. Subscribers receive exactly those, or an error.
 * <li>Once the faults end, the cluster makes progress and all members reach the same state.
 * </ul>
 *
 * <p>Not thread-safe.
 *
 * @param <M> the type of the state machine under test.
 */
public final class ClusterSimulation<M extends StateMachine> {
    /** The system property that overrides the first seed passed to {@link #run}. */
    public static final String FIRST = "sim.first";
    /** The system property that overrides the number of seeds passed to {@link #run}. */
    public static final String RUNS = "sim.runs";

    private static final double QUERY_SHARE = 0.3;

    private final String name;
    private final Supplier<M> factory;
    private Function<SplittableRandom, byte[]> commands;
    private Function<SplittableRandom, byte[]> queries;
    private Consumer<Exchange> answers = exchange -> { };
    private Consumer<M> invariant = machine -> { };
    private BiConsumer<M, List<Event>> events = (machine, all) -> { };

    /**
     * Creates a simulation for a state machine.
     *
     * @param name the machine's name, as passed to {@code EngineContext.stateMachine}.
     * @param factory returns a new machine on every call. It is called whenever a member starts, restarts or installs a snapshot.
     */
    public ClusterSimulation(final String name, final Supplier<M> factory) {
        this.name = Objects.requireNonNull(name, "name");
        this.factory = Objects.requireNonNull(factory, "factory");
    }

    /**
     * Sets the generator of the commands that clients send. This is required.
     *
     * @param generator returns a command of at most 2 KiB. It must use no source of randomness other than its argument.
     */
    public ClusterSimulation<M> commands(final Function<SplittableRandom, byte[]> generator) {
        commands = generator;
        return this;
    }

    /** Sets a generator of read-only queries, which then make up 30% of all requests. */
    public ClusterSimulation<M> queries(final Function<SplittableRandom, byte[]> generator) {
        queries = generator;
        return this;
    }

    /** Sets a check that runs on every reply that a client receives. It should throw an {@link AssertionError} on a violation. */
    public ClusterSimulation<M> answers(final Consumer<Exchange> check) {
        answers = check;
        return this;
    }

    /** Sets a check of the machine's state that runs after every entry. It should throw an {@link AssertionError} on a violation. */
    public ClusterSimulation<M> invariant(final Consumer<M> check) {
        invariant = check;
        return this;
    }

    /** Sets a check that gets the final state of each seed and all its events, in order. It should throw an {@link AssertionError} on a violation. */
    public ClusterSimulation<M> events(final BiConsumer<M, List<Event>> check) {
        events = check;
        return this;
    }

    /**
     * Statistics of a successful {@link ClusterSimulation#run}.
     *
     * @param seeds the number of seeds that were run.
     * @param operations the number of operations that clients issued.
     * @param simulatedSeconds the total simulated time of all runs.
     * @param faults a summary of how often each kind of fault and event occurred.
     */
    public record Report(int seeds, long operations, double simulatedSeconds, String faults) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%d seeds, %d operations, %.0f simulated seconds%n%s", seeds, operations, simulatedSeconds, faults);
        }
    }

    /**
     * Runs consecutive seeds, starting at {@code firstSeed}, and stops at the first failure.
     *
     * @param seeds the number of seeds to run.
     * @throws AssertionError if a check fails. Its message has the seed, the violated invariant, the last events, and how to repeat the run.
     */
    public Report run(final long firstSeed, final int seeds) {
        if (commands == null) {
            throw new IllegalStateException("no commands: call commands(generator)");
        }
        final long first = Long.getLong(FIRST, firstSeed);
        final int runs = Integer.getInteger(RUNS, seeds);
        final Coverage coverage = new Coverage();
        long operations = 0;
        long simulatedNs = 0;
        for (long seed = first; seed < first + runs; seed++) {
            final Simulation simulation = new Simulation(seed, new UserMachineUnderTest<>(this), Reduction.NONE);
            simulation.run();
            operations += simulation.operationCount();
            simulatedNs += simulation.simulatedNs();
            coverage.addAll(simulation.coverage());
        }
        return new Report(runs, operations, simulatedNs / 1e9, coverage.toString());
    }

    String name() {
        return name;
    }

    M newMachine() {
        return factory.get();
    }

    byte[] drawCommand(final SplittableRandom random) {
        return commands.apply(random);
    }

    /** Returns a random query, or null if the next request should be a command. */
    byte[] drawQuery(final SplittableRandom random) {
        return queries != null && random.nextDouble() < QUERY_SHARE ? queries.apply(random) : null;
    }

    void checkExchange(final Exchange exchange) {
        answers.accept(exchange);
    }

    void checkEvents(final M machine, final List<Event> all) {
        events.accept(machine, all);
    }

    void demand(final M machine) {
        invariant.accept(machine);
    }
}
