package io.cairn.bench.report;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The value of each run behind the manual's figures, as {@code bench/figures/runs.tsv} stores them. Times are in ns and sizes in bytes. */
final class MeasuredRuns {
    static final String TIME = "timeNs";
    static final String SIZE = "sizeBytes";
    static final String RATIO = "ratio";
    static final String BYTE_RATE = "bytesPerSecond";
    /** The metric that counts Cairn's snapshots and RocksDB's flushes. */
    static final String BACKGROUND = "background";
    /** The metric that counts the latencies of a run. It is stored for every series of which a percentile is published. */
    static final String CALLS = "calls";
    /** The product under which the runs of the plain group commit are stored. */
    static final String GROUP_COMMIT = "group-commit";

    private static final List<String> FIELDS = List.of(Summary.CORES, "diskBytes", "peakDiskBytes", "memoryBytes", "deviceWrittenBytes");
    private static final Map<String, Double> NS_PER_UNIT = Map.of("us", 1e3, "ms", 1e6, "s", 1e9);

    /** One figure of a benchmark, for all products. */
    record Figure(String benchmark, String series, String metric) {
        /** Matches a measured figure against this one, whose series may have one {@code *}. Returns the text that it stands for. */
        Optional<String> match(final Figure measured) {
            final Matcher matcher = Pattern.compile(Pattern.quote(series).replace("*", "\\E(.*)\\Q") + "()").matcher(measured.series);
            return benchmark.equals(measured.benchmark) && metric.equals(measured.metric) && matcher.matches() ? Optional.of(matcher.group(1)) :
                Optional.empty();
        }
    }

    /** The arguments of {@code cairn-bench} for a benchmark, and the commit that it ran on. */
    record Source(String commit, String command) {
    }

    final Map<String, Source> sources = new LinkedHashMap<>();
    private final Map<Figure, Map<String, List<Double>>> values = new LinkedHashMap<>();

    static MeasuredRuns read(final Path file) throws IOException {
        final MeasuredRuns runs = new MeasuredRuns();
        for (final String line : Files.readAllLines(file)) {
            final String[] cells = line.split("\t");
            if (cells.length == 3) {
                runs.sources.put(cells[0], new Source(cells[1], cells[2]));
            } else {
                Arrays.stream(cells[4].split(" ")).forEach(value -> runs.add(cells[0], cells[1], cells[2], cells[3], Double.valueOf(value)));
            }
        }
        return runs;
    }

    void write(final Path file, final Predicate<Figure> isUsed) throws IOException {
        final List<String> lines = new ArrayList<>();
        final Predicate<Figure> isNeeded = isUsed.or(figure -> CALLS.equals(figure.metric())
            && Latency.KEYS.stream().anyMatch(key -> isUsed.test(new Figure(figure.benchmark(), figure.series(), key))));
        sources.forEach((benchmark, source) -> {
            lines.add(String.join("\t", benchmark, source.commit(), source.command()));
            values.keySet().stream().filter(figure -> figure.benchmark().equals(benchmark)).filter(isNeeded).forEach(figure ->
                values.get(figure).forEach((product, runs) -> lines.add(String.join("\t", benchmark, figure.series(), figure.metric(), product,
                    runs.stream().map(MeasuredRuns::text).collect(Collectors.joining(" "))))));
        });
        Files.write(file, lines);
    }

    private static String text(final double value) {
        return new BigDecimal(value, new MathContext(5)).stripTrailingZeros().toPlainString();
    }

    Optional<Figure> find(final Figure pattern) {
        return values.keySet().stream().filter(figure -> pattern.match(figure).isPresent()).findFirst();
    }

    /** Returns the fewest calls in any run of the figure's series. Without a count, no verdict is withheld. */
    long fewestCalls(final Figure figure) {
        return values.getOrDefault(new Figure(figure.benchmark(), figure.series(), CALLS), Map.of()).values().stream().flatMap(List::stream)
            .mapToLong(Double::longValue).min().orElse(Long.MAX_VALUE);
    }

    /** Returns the runs of each product. */
    Map<String, List<Double>> of(final Figure figure) {
        return values.get(figure);
    }

    /**
     * Replaces the benchmarks that have new results in a directory. {@code NAME.source} holds the commit and the command. The results are in
     * {@code NAME.json}, or in {@code NAME.PRODUCT.RUN.json} if the products took turns as separate commands.
     */
    void load(final Path directory) throws IOException {
        try (Stream<Path> listed = Files.list(directory)) {
            final List<Path> files = listed.sorted().toList();
            for (final Path source : files.stream().filter(file -> file.toString().endsWith(".source")).toList()) {
                final String benchmark = parts(source)[0];
                final List<String> lines = Files.readAllLines(source);
                sources.put(benchmark, new Source(lines.get(0), lines.get(1)));
                values.keySet().removeIf(figure -> figure.benchmark().equals(benchmark));
                for (final Path file : files) {
                    final String[] parts = parts(file);
                    if (parts[0].equals(benchmark) && file.toString().endsWith(".json")) {
                        load(benchmark, parts.length > 2 ? parts[1] : "cairn", Json.read(Files.readString(file)));
                    }
                }
            }
        }
    }

    private static String[] parts(final Path file) {
        return file.getFileName().toString().split("\\.");
    }

    private void load(final String benchmark, final String product, final Object json) {
        if (json instanceof final List<?> documents) {
            documents.forEach(document -> load(benchmark, product, document));
            return;
        }
        final Map<?, ?> fields = (Map<?, ?>) json;
        switch (String.valueOf(fields.get("command"))) {
            case "capacity" -> ((Map<?, ?>) fields.get("figures")).forEach((name, products) -> ((Map<?, ?>) products).forEach((store, runs) ->
                ((List<?>) runs).forEach(run -> addCapacity(benchmark, name.toString(), store.toString(), ((Number) run).doubleValue()))));
            // An election reports only its median, minimum and maximum, which have the same spread as all its kills.
            case "election" -> List.of("ledNs", "silentNs").forEach(metric -> ((Map<?, ?>) fields.get(metric)).values().forEach(value ->
                add(benchmark, fields.get("signal").toString(), metric, product, value)));
            case "tcp" -> {
                // A put takes one round trip to the leader, and one from there to a follower.
                add(benchmark, "put, closed 1 in flight", "p50", product, 2 * ((Number) fields.get("roundTripNs")).doubleValue());
                Stream.of("replication", "snapshot transfer", "backup")
                    .forEach(series -> add(benchmark, series, BYTE_RATE, product, fields.get(BYTE_RATE)));
            }
            case "ycsb-client" -> loadYcsb(benchmark, Document.fromJson(json));
            default -> load(benchmark, product, Document.fromJson(json));
        }
    }

    /** A variant is a phase such as {@code load} or {@code load on rocksdb}. YCSB counts a read-modify-write also as a read and an update. */
    private void loadYcsb(final String benchmark, final Document document) {
        final Map<List<String>, Double> rates = new LinkedHashMap<>();
        for (final Result result : document.results()) {
            final String[] variant = (result.extraFields().get(Result.VARIANT) + " on cairn").split(" on ");
            final String series = variant[0] + ", " + result.operation();
            add(benchmark, series, CALLS, variant[1], result.recordedCount());
            Latency.KEYS.forEach(key -> add(benchmark, series, key, variant[1], result.latency().percentile(key)));
            final int sign = "read-modify-write".equals(result.operation()) ? -1 : 1;
            rates.merge(List.of(variant[0], variant[1]), sign * result.achievedRate(), Double::sum);
        }
        rates.forEach((phase, rate) -> add(benchmark, phase.get(0), Summary.RATE, phase.get(1), rate));
    }

    private void addCapacity(final String benchmark, final String name, final String product, final double value) {
        final String unit = name.substring(name.lastIndexOf(' ') + 1);
        if (NS_PER_UNIT.containsKey(unit)) {
            add(benchmark, name, TIME, product, value * NS_PER_UNIT.get(unit));
        } else if ("MiB".equals(unit)) {
            add(benchmark, name, SIZE, product, value * (1 << 20));
        } else {
            add(benchmark, name, unit.endsWith("/s") ? Summary.RATE : RATIO, product, value);
        }
    }

    private void load(final String benchmark, final String otherwise, final Document document) {
        document.runs().stream().flatMap(List::stream).forEach(result -> {
            final String product = result.extraFields().getOrDefault(Result.VARIANT, otherwise).toString();
            final String series = result.series();
            final boolean countsBytes = Result.BYTES.equals(result.extraFields().get(Result.RATE_UNIT));
            add(benchmark, series, countsBytes ? BYTE_RATE : Summary.RATE, product, result.achievedRate());
            if (result.latency() != null) {
                add(benchmark, series, CALLS, product, result.recordedCount());
                Latency.KEYS.forEach(key -> add(benchmark, series, key, product, result.latency().percentile(key)));
            }
            FIELDS.stream().filter(result.extraFields()::containsKey).forEach(
                key -> add(benchmark, series, key, product, result.extraFields().get(key)));
            Stream.of("snapshots", "flushes").filter(result.extraFields()::containsKey)
                .forEach(key -> add(benchmark, series, BACKGROUND, product, result.extraFields().get(key)));
        });
        final Set<String> withBaseline = new HashSet<>();
        for (final Result result : document.results()) {
            if (withBaseline.add(result.series())) {
                Baseline.groupCommitRuns(document.baselines(), result, document.durability())
                    .forEach(run -> Latency.KEYS.forEach(key -> add(benchmark, result.series(), key, GROUP_COMMIT, run.percentile(key))));
            }
        }
    }

    void add(final String benchmark, final String series, final String metric, final String product, final Object value) {
        values.computeIfAbsent(new Figure(benchmark, series, metric), figure -> new LinkedHashMap<>())
            .computeIfAbsent(product, name -> new ArrayList<>()).add(Double.valueOf(text(((Number) value).doubleValue())));
    }
}
