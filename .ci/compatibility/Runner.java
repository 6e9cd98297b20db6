package compatibility;

import compatibility.Result.Status;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the planned tests of a module on one thread. Several JVMs share the work: a class belongs to the one that creates its log file. */
final class Runner implements TestExecutionListener {
    private static final int CAUSES_MAX = 10;

    private final List<String> methods;
    private final List<Result> results = new ArrayList<>();
    /** The method that is running, or null between methods. */
    private TestIdentifier current;
    /** When the last result was recorded. */
    private long lastNs = System.nanoTime();

    private Runner(final List<String> methods) {
        this.methods = methods;
    }

    /** @param arguments the directory of the plan and the results, and the module. */
    public static void main(final String[] arguments) throws IOException {
        final Path out = Path.of(arguments[0]);
        final PrintStream progress = System.out;
        final List<PlannedTest> plan = PlannedTest.read(out).stream().filter(PlannedTest::runs).toList();
        final List<String> classes = plan.stream().map(PlannedTest::className).distinct().toList();
        for (final String name : classes) {
            final List<PlannedTest> tests = plan.stream().filter(test -> test.className().equals(name)).toList();
            final File log = out.resolve(name + ".log").toFile();
            if (!tests.get(0).module().equals(arguments[1]) || !log.createNewFile()) {
                continue;
            }
            try (PrintStream output = new PrintStream(log)) {
                System.setOut(output);
                System.setErr(output);
                final List<Result> results = new Runner(tests.stream().map(PlannedTest::method).toList()).run(name);
                Files.write(Result.file(out, name), results.stream().map(Result::line).toList());
                progress.println("[%d/%d] %s: %d of %d passed, %d s".formatted(classes.indexOf(name) + 1, classes.size(), tests.get(0).simpleName(),
                    results.stream().filter(result -> result.status() == Status.PASSED).count(), results.size(),
                    results.stream().mapToLong(Result::durationMs).sum() / 1000));
            }
        }
        // A failed test may have left threads behind.
        System.exit(0);
    }

    private List<Result> run(final String className) {
        final PostDiscoveryFilter planned = test -> FilterResult.includedIf(test.getSource().orElse(null) instanceof MethodSource source &&
            source.getClassName().equals(className) && methods.contains(source.getMethodName()));
        try {
            LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(className))
                .filters(planned, EngineFilter.includeEngines("junit-jupiter"))
                .configurationParameter("junit.jupiter.execution.timeout.default", "5m").build(), this);
        } catch (final RuntimeException | LinkageError ex) {
            add(Status.FAILED, describe(className, ex));
        }
        return results;
    }

    @Override
    public void executionStarted(final TestIdentifier test) {
        if (current == null && test.getSource().orElse(null) instanceof MethodSource) {
            current = test;
        }
    }

    @Override
    public void executionSkipped(final TestIdentifier test, final String reason) {
        executionStarted(test);
        add(Status.SKIPPED, reason);
        leave(test);
    }

    @Override
    public void executionFinished(final TestIdentifier test, final TestExecutionResult result) {
        if (result.getStatus() != TestExecutionResult.Status.SUCCESSFUL) {
            add(result.getStatus() == TestExecutionResult.Status.ABORTED ? Status.SKIPPED : Status.FAILED,
                (test.equals(current) ? "" : test.getDisplayName() + ": ") + describe(test.getDisplayName(), result.getThrowable().orElseThrow()));
        } else if (test.isTest()) {
            add(Status.PASSED, "");
        }
        leave(test);
    }

    private void leave(final TestIdentifier test) {
        if (test.equals(current)) {
            current = null;
        }
    }

    /** What happens outside any method counts for all of them. */
    private void add(final Status status, final String message) {
        for (final String method : current == null ? methods : List.of(((MethodSource)current.getSource().orElseThrow()).getMethodName())) {
            final long nowNs = System.nanoTime();
            results.add(new Result(method, status, (nowNs - lastNs) / 1_000_000, message));
            lastNs = nowNs;
        }
    }

    /** Also logs the stack trace. */
    private static String describe(final String test, final Throwable failure) {
        System.err.println("=== " + test);
        failure.printStackTrace();
        final String place = Stream.of(failure.getStackTrace()).filter(frame -> frame.getClassName().matches("io\\.cairn\\..*Test"))
            .map(frame -> frame.getFileName() + ":" + frame.getLineNumber() + " ").distinct().collect(Collectors.joining());
        return place + Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX)
            .map(cause -> cause.getClass().getSimpleName() + ": " + cause.getMessage()).collect(Collectors.joining(", caused by "));
    }
}
