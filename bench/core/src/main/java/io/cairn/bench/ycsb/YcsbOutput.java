package io.cairn.bench.ycsb;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses the output of YCSB's client, with lines such as {@code [READ], Return=OK, 500}. Success is judged from these counts, because the client
 * exits with code 0 after most failures.
 */
final class YcsbOutput {
    private static final Pattern LINE = Pattern.compile("^\\[([A-Z-]+)], ([^,]+), ([0-9.E]+)$", Pattern.MULTILINE);
    private static final String READ_MODIFY_WRITE = "READ-MODIFY-WRITE";
    private static final List<String> OPERATIONS = List.of("READ", "UPDATE", "INSERT", "SCAN");
    private static final List<String> LATENCIES = List.of(
        "50thPercentile", "90thPercentile", "99thPercentile", "99.9Percentile", "99.99Percentile", "Max");

    private final Map<String, Double> figures = new LinkedHashMap<>();
    private final String cause;

    YcsbOutput(final String text) {
        LINE.matcher(text).results().forEach(line -> figures.put(line.group(1) + ' ' + line.group(2), Double.valueOf(line.group(3))));
        cause = text.lines().filter(line -> line.contains("Exception") || line.contains("Error")).findFirst().map(line -> ": " + line).orElse("");
    }

    long count(final String operation) {
        return figures.getOrDefault(operation + " Operations", 0.0).longValue();
    }

    /** Returns one result per operation type. Throws unless all expected operations returned OK. */
    List<Result> results(final String phase, final long expected) {
        figures.forEach((name, count) -> {
            if (name.contains(" Return=") && !name.endsWith("=OK")) {
                throw new IllegalStateException(phase + ": " + count.longValue() + " times " + name + cause);
            }
        });
        // YCSB also counts a read-modify-write as both a read and an update, so subtract one of the two.
        final long completed = OPERATIONS.stream().mapToLong(this::count).sum() - count(READ_MODIFY_WRITE);
        if (completed != expected) {
            throw new IllegalStateException(phase + ": YCSB completed " + completed + " of " + expected + " operations" + cause);
        }
        return Stream.concat(OPERATIONS.stream(), Stream.of(READ_MODIFY_WRITE)).filter(operation -> count(operation) > 0)
            .map(operation -> result(phase, operation)).toList();
    }

    private Result result(final String phase, final String operation) {
        final long[] ns = LATENCIES.stream().mapToLong(name -> Math.round(1_000 * figures.get(operation + ' ' + name + "Latency(us)"))).toArray();
        return new Result(operation.toLowerCase(Locale.ROOT), "closed", null, count(operation) * 1e3 / figures.get("OVERALL RunTime(ms)"),
            count(operation), Latency.of(ns, List.of()), null, Map.of(Result.VARIANT, phase));
    }
}
