package io.cairn.bench.weather;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The program behind {@code .ci/compat --weather}. It runs each scenario on the releases and on today's jars, and prints a row for it. */
final class Comparison {
    private static final int DETAIL_LENGTH_MAX = 300;

    private final Path logs;
    private final Build today;
    private final List<Build> releases;
    private final List<String> details = new ArrayList<>();

    private Comparison(final Path logs, final Build today, final List<Build> releases) {
        this.logs = logs;
        this.today = today;
        this.releases = releases;
    }

    /** Takes the conditions, a directory for logs, today's checkout, and those of the releases. Given only the conditions, it lists them. */
    public static void main(final String[] arguments) throws IOException {
        final List<Scenario> scenarios;
        try {
            scenarios = Scenario.select(arguments[0]);
        } catch (final IllegalArgumentException ex) {
            System.err.println(".ci/compat: " + ex.getMessage());
            System.exit(2);
            return;
        }
        if (arguments.length == 1) {
            scenarios.forEach(scenario -> System.out.println(scenario.label()));
            return;
        }
        final List<Build> builds = Stream.of(arguments).skip(2).map(Path::of).map(Build::new).toList();
        System.exit(new Comparison(Path.of(arguments[1]), builds.get(0), builds.subList(1, builds.size())).run(scenarios) ? 0 : 1);
    }

    private boolean run(final List<Scenario> scenarios) throws IOException {
        printRow("", Stream.concat(releases.stream().map(Build::name), Stream.of("today")).toList(), "");
        printRow("condition", Collections.nCopies(releases.size() + 1, "  completed errors elections"), "verdict");
        final Map<Verdict, Integer> counts = new EnumMap<>(Verdict.class);
        for (final Scenario scenario : scenarios) {
            counts.merge(compare(scenario), 1, Integer::sum);
        }
        details.forEach(System.out::println);
        System.out.println("bad weather: "
            + counts.entrySet().stream().map(count -> count.getValue() + " " + words(count.getKey())).collect(Collectors.joining(", ")));
        return counts.keySet().stream().allMatch(Verdict::isAccepted);
    }

    private Verdict compare(final Scenario scenario) throws IOException {
        if (scenario.condition() == Condition.CPU_LIMIT) {
            return judgeAlone(scenario);
        }
        final List<Outcome> outcomes = new ArrayList<>();
        for (final Build release : releases) {
            outcomes.add(measure(scenario, release, release.name()));
        }
        final List<String> cells = new ArrayList<>(outcomes.stream().map(Comparison::cell).toList());
        final List<Verdict> verdicts;
        if (scenario.condition() == Condition.ROLLING_UPGRADE) {
            verdicts = outcomes.stream().map(Verdict::alone).toList();
            cells.add("");
        } else {
            final Outcome current = measure(scenario, today, "today");
            verdicts = outcomes.stream().map(outcome -> Verdict.of(outcome, current)).toList();
            cells.add(cell(current));
        }
        printRow(scenario.label(), cells, verdicts.stream().map(Comparison::words).collect(Collectors.joining(", ")));
        return Collections.max(verdicts);
    }

    /** For a condition that today's jars must pass whatever the releases do. */
    private Verdict judgeAlone(final Scenario scenario) throws IOException {
        final Outcome outcome = measure(scenario, today, "today");
        final Verdict verdict = Verdict.alone(outcome);
        printRow(scenario.label(), Stream.concat(releases.stream().map(release -> ""), Stream.of(cell(outcome))).toList(), words(verdict));
        return verdict;
    }

    private Outcome measure(final Scenario scenario, final Build build, final String name) throws IOException {
        final Outcome outcome = TrialProcess.run(scenario, build, today, logs.resolve(scenario.label().replace(':', '-')).resolve(name));
        final String detail = outcome.detail();
        if (!detail.isEmpty()) {
            details.add(scenario.label() + ", " + name + ": " + detail.substring(0, Math.min(detail.length(), DETAIL_LENGTH_MAX)));
        }
        return outcome;
    }

    private static String cell(final Outcome outcome) {
        return String.format(Locale.ROOT, "%11s %6d %9d %s", outcome.completed() + "/" + outcome.offered(), outcome.errors(), outcome.elections(),
            words(outcome.status()));
    }

    private static String words(final Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    private static void printRow(final String label, final List<String> cells, final String verdict) {
        System.out.printf("%-23s | %s%s%n", label, cells.stream().map("%-36s | "::formatted).collect(Collectors.joining()), verdict);
    }
}
