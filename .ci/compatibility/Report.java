package compatibility;

import compatibility.Result.Status;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Compares the results with the plan and the excuses, and prints every test that did not pass. */
final class Report {
    private static final int MESSAGE_LENGTH_MAX = 400;

    private record Excuse(String tests, String failure, String reason) {
        boolean covers(final PlannedTest test) {
            return Selection.matches(tests, test.simpleName() + "#" + test.method());
        }
    }

    private final List<Excuse> excuses;
    private final Set<Excuse> used = new HashSet<>();
    private final List<String> skipped = new ArrayList<>();
    private final List<String> excused = new ArrayList<>();
    private final List<String> failed = new ArrayList<>();
    private int passed;

    private Report(final List<Excuse> excuses) {
        this.excuses = excuses;
    }

    /** @param arguments the directory of the plan and the results, the file of excuses, and the release's commit. */
    public static void main(final String[] arguments) throws IOException {
        final Path out = Path.of(arguments[0]);
        final Report report = new Report(readExcuses(Path.of(arguments[1]), arguments[2]));
        final List<PlannedTest> plan = PlannedTest.read(out);
        for (final PlannedTest test : plan.stream().filter(PlannedTest::runs).toList()) {
            results(out, test).forEach(result -> report.count(test, result));
        }
        report.print(plan);
        final boolean hasRun = report.passed > 0 || !report.excused.isEmpty();
        System.exit(hasRun && report.failed.isEmpty() ? 0 : 1);
    }

    private static List<Excuse> readExcuses(final Path file, final String commit) throws IOException {
        final List<Excuse> excuses = new ArrayList<>();
        final List<String> lines = Files.readString(file).replace("\uFEFF", "").lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).isEmpty() || lines.get(i).startsWith("#")) {
                continue;
            }
            final List<String> fields = List.of(lines.get(i).split("\\s*\\|\\s*"));
            if (fields.size() != 4 || fields.contains("") || !fields.get(3).matches("(internals|wrong result|new default): .+")) {
                System.err.println(file + ":" + (i + 1) + ": write COMMITS | CLASS#METHOD | FAILURE | KIND: WHY, as the top of the file shows");
                System.exit(1);
            }
            if (fields.get(0).contains(commit)) {
                excuses.add(new Excuse(fields.get(1), fields.get(2), fields.get(3)));
            }
        }
        return excuses;
    }

    private static List<Result> results(final Path out, final PlannedTest test) throws IOException {
        final Path file = Result.file(out, test.className());
        final List<Result> results =
            Files.exists(file) ? Result.read(file).stream().filter(result -> result.method().equals(test.method())).toList() : List.of();
        return results.isEmpty() ? List.of(new Result(test.method(), Status.FAILED, 0, "no result; see the log of its class")) : results;
    }

    private void count(final PlannedTest test, final Result result) {
        final String name = test.simpleName() + "#" + test.method() + ": ";
        final String message = result.message().substring(0, Math.min(result.message().length(), MESSAGE_LENGTH_MAX));
        final Optional<Excuse> excuse = excuses.stream().filter(each -> result.message().contains(each.failure()) && each.covers(test)).findFirst();
        if (result.status() == Status.PASSED) {
            passed++;
        } else if (result.status() == Status.SKIPPED) {
            skipped.add(name + message);
        } else if (excuse.isPresent()) {
            used.add(excuse.get());
            excused.add(name + excuse.get().reason());
        } else {
            failed.add(name + message);
        }
    }

    private void print(final List<PlannedTest> plan) {
        skipped.forEach(line -> System.out.println("skipped " + line));
        excused.forEach(line -> System.out.println("excused " + line));
        excuses.stream().filter(excuse -> !used.contains(excuse) && plan.stream().anyMatch(excuse::covers))
            .forEach(excuse -> System.out.println("unused excuse " + excuse.tests() + ": " + excuse.failure()));
        failed.forEach(line -> System.out.println("FAILED " + line));
        plan.stream().filter(test -> !test.runs())
            .collect(Collectors.groupingBy(test -> test.decision().split(":")[0], TreeMap::new, Collectors.counting()))
            .forEach((reason, count) -> System.out.println("left out " + count + " of " + plan.size() + " methods: " + reason));
        System.out.printf("%d run, %d passed, %d excused, %d failed; %d skipped%n",
            passed + excused.size() + failed.size(), passed, excused.size(), failed.size(), skipped.size());
    }
}
