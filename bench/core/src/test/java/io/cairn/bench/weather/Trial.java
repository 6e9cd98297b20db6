package io.cairn.bench.weather;

import io.cairn.bench.process.Threads;
import io.cairn.engine.status.EngineCounter;

import java.io.IOException;
import java.nio.file.Path;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

/** One run of the {@link Workload} under one {@link Fault}, on the jars that are on the class path. Only {@link TrialProcess} may start it. */
final class Trial {
    static final long WARM_UP_NS = SECONDS.toNanos(2);
    private static final long RECOVERED_LOAD_NS = SECONDS.toNanos(3);
    private static final long RECOVERY_TIMEOUT_NS = SECONDS.toNanos(35);

    private final Setup setup;
    private final Fault fault;
    private final AnswerChecker checker = new AnswerChecker();
    private final Workload workload = new Workload(checker);
    private final long startNs = System.nanoTime();
    private long measuredFromNs;
    private long completedBefore;
    private long allowedErrors;
    private long offered;
    private long completed;
    private long elections;

    private Trial(final Setup setup, final Fault fault) {
        this.setup = setup;
        this.fault = fault;
    }

    /** Takes the scenario, the checkout under test, today's checkout, and directories for data and for logs. */
    public static void main(final String[] arguments) {
        final Scenario scenario = Scenario.select(arguments[0]).get(0);
        final Setup setup = new Setup(scenario.topology(), new Build(Path.of(arguments[1])), new Build(Path.of(arguments[2])),
            Path.of(arguments[3]), Path.of(arguments[4]));
        Outcome outcome;
        try {
            outcome = new Trial(setup, scenario.condition().newFault()).run();
        } catch (final IOException | RuntimeException | AssertionError | LinkageError ex) {
            outcome = Outcome.notRun("it cannot be set up: " + ex);
        }
        System.out.println('\n' + outcome.toLine());
        Runtime.getRuntime().halt(0);
    }

    private Outcome run() throws IOException {
        fault.prepare(setup);
        String failure = "";
        try {
            exercise(setup.topology == Topology.CLUSTER ? new ThreeMembers(setup) : new EmbeddedStore(setup));
        } catch (final RuntimeException ex) {
            failure = ex.toString();
        }
        log("done");
        if (checker.firstWrong().isPresent()) {
            return outcome(Outcome.Status.WRONG, checker.firstWrong().get());
        }
        if (!fault.hasTakenEffect(setup)) {
            return outcome(Outcome.Status.NOT_RUN, "the fault did not take effect. " + failure);
        }
        if (!failure.isEmpty()) {
            return outcome(Outcome.Status.DOWN, failure);
        }
        return outcome(workload.errors() == allowedErrors ? Outcome.Status.OK : Outcome.Status.ERRORS, workload.firstError());
    }

    private void exercise(final Deployment deployment) throws IOException {
        workload.probe(deployment.store());
        log("the store serves");
        fault.begin(deployment, workload);
        // The counter may not show the first election yet.
        final long term = Math.max(1, setup.highest(EngineCounter.TERM));
        log("the load begins");
        workload.start(deployment.store());
        Threads.sleep(WARM_UP_NS);
        beginMeasuring();
        try {
            fault.run(deployment);
        } finally {
            endMeasuring();
            elections = Math.max(0, setup.highest(EngineCounter.TERM) - term);
            fault.end();
        }
        log("the fault ends");
        if (fault.allowsOutage()) {
            measureAfterOutage(deployment);
        }
        deployment.requireRunning();
        workload.stop();
        workload.probe(deployment.store());
        log("all calls are answered");
        deployment.settle();
        workload.verify(deployment.store());
    }

    private void beginMeasuring() {
        completedBefore = workload.completed();
        measuredFromNs = System.nanoTime();
    }

    private void endMeasuring() {
        offered = (System.nanoTime() - measuredFromNs) / Workload.INTERVAL_NS;
        // Calls that the warm-up has left open must not raise the count that another build has to reach.
        completed = Math.min(offered, workload.completed() - completedBefore);
    }

    /** What completes during an outage depends on which call meets it first, so the load after the recovery is compared. */
    private void measureAfterOutage(final Deployment deployment) {
        completed = 0;
        workload.stop();
        awaitRecovery(deployment);
        allowedErrors = workload.errors();
        beginMeasuring();
        workload.start(deployment.store());
        Threads.sleep(RECOVERED_LOAD_NS);
        endMeasuring();
    }

    private void awaitRecovery(final Deployment deployment) {
        final long fromNs = System.nanoTime();
        while (true) {
            try {
                deployment.restartStopped();
                workload.verify(deployment.store());
                return;
            } catch (final RuntimeException ex) {
                if (System.nanoTime() - fromNs > RECOVERY_TIMEOUT_NS) {
                    throw new IllegalStateException(NANOSECONDS.toSeconds(RECOVERY_TIMEOUT_NS) + " s after the fault: " + ex.getMessage(), ex);
                }
                Threads.sleep(MILLISECONDS.toNanos(500));
            }
        }
    }

    private Outcome outcome(final Outcome.Status status, final String detail) {
        return new Outcome(status, offered, completed, workload.errors(), elections, detail);
    }

    private void log(final String step) {
        System.out.println("after " + NANOSECONDS.toMillis(System.nanoTime() - startNs) + " ms: " + step);
    }
}
