package compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The outcome of one case of a test method. A class's results are the lines of its {@link #file}, which is written when the class has finished. */
record Result(String method, Status status, long durationMs, String message) {
    enum Status {
        PASSED, SKIPPED, FAILED
    }

    static Path file(final Path out, final String className) {
        return out.resolve(className + ".tsv");
    }

    static List<Result> read(final Path file) throws IOException {
        return Files.readAllLines(file).stream().map(line -> line.split("\t", -1))
            .map(fields -> new Result(fields[0], Status.valueOf(fields[1]), Long.parseLong(fields[2]), fields[3])).toList();
    }

    String line() {
        return method + "\t" + status + "\t" + durationMs + "\t" + message.replaceAll("[\\s\\p{C}]+", " ");
    }
}
