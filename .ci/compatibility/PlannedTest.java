package compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A line of {@code plan.tsv}: a test method, and {@link #RUNS} or why it is left out. A detail may follow the reason, after a colon. */
record PlannedTest(String module, String className, String method, String decision) {
    static final String RUNS = "runs";

    static List<PlannedTest> read(final Path out) throws IOException {
        return Files.readAllLines(out.resolve("plan.tsv")).stream().map(line -> line.split("\t"))
            .map(fields -> new PlannedTest(fields[0], fields[1], fields[2], fields[3])).toList();
    }

    boolean runs() {
        return decision.equals(RUNS);
    }

    String simpleName() {
        return className.substring(className.lastIndexOf('.') + 1);
    }

    String line() {
        return String.join("\t", module, className, method, decision);
    }
}
