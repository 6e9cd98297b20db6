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
    /** The metric that counts Cairn's snapshots and RocksDB's flushes. */
    static final String BACKGROUND = "background";
    /** The metric that counts the latencies of a run. */
    static final String CALLS = Work.CALLS;
    /** The product under which the runs of the plain group commit are stored. */
    static final String GROUP_COMMIT = "group-commit";

    /** Ends the metric that is stored if the machine's pauses decide a product's figure. Its value is the one between them, or 0 if unknown. */
    static final String BETWEEN_PAUSES = " between pauses";

    /** The metric that is stored, with the value 1, for a product that did not keep the rate of a series. */
    static final String SATURATED = "saturated";

    private static final List<String> FIELDS = List.of(Summary.CORES, "diskBytes", "memoryBytes", Result.SNAPSHOT_WRITTEN);
    /** What a verdict on any metric of a series depends on. */
    private static final List<String> CIRCUMSTANCES = Stream.concat(Stream.of(CALLS, SATURATED), Work.FIELDS.stream()).toList();
    private static final Map<String, Double> NS_PER_UNIT = Map.of("us", 1e3, "ms", 1e6, "s", 1e9);

    /** One figure of a benchmark, for all products. */
    record Figure(String benchmark, String series, String metric) {
        Figure with(final String otherMetric) {
            return new Figure(benchmark, series, otherMetric);
        }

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
        final Set<Figure> usedSeries = values.keySet().stream().filter(isUsed).map(figure -> figure.with("")).collect(Collectors.toSet());
        final Predicate<Figure> isNeeded = isUsed.or(figure -> CIRCUMSTANCES.contains(figure.metric()) && usedSeries.contains(figure.with("")))
            .or(figure -> isUsed.test(figure.with(figure.metric().replace(BETWEEN_PAUSES, ""))));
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

    /** Returns the fewest calls in any run of two products. Without a count, no verdict is withheld. */
    long fewestCalls(final Figure figure, final String product, final String other) {
        return Stream.of(product, other).flatMap(name -> of(figure.with(CALLS), name).stream())
            .mapToLong(Double::longValue).min().orElse(Long.MAX_VALUE);
    }

    /** Returns what is known of a product that has the figure. */
    Side side(final Figure figure, final String product) {
        final Map<String, Long> counts = new LinkedHashMap<>();
        CIRCUMSTANCES.forEach(field -> of(figure.with(field), product).forEach(value -> counts.merge(field, value.longValue(), Long::sum)));
        final boolean isSaturated = counts.remove(SATURATED) != null;
        final List<Double> between = of(figure.with(figure.metric() + BETWEEN_PAUSES), product);
        return new Side(Spread.summarize(of(figure, product).stream().mapToDouble(Double::doubleValue)), new Work(counts), isSaturated,
            between.isEmpty() ? Side.Pauses.HARMLESS : Side.Pauses.DECISIVE, between.isEmpty() ? 0 : between.get(0).longValue());
    }

    private List<Double> of(final Figure figure, final String product) {
        return values.getOrDefault(figure, Map.of()).getOrDefault(product, List.of());
    }

    /** Returns the runs of each product. */
    Map<String, List<Double>> of(final Figure figure) {
        return values.get(figure);
    }

    /** Replaces the benchmarks that have new results in a directory: in {@code NAME.json}, with the commit and the command in {@code NAME.source}. */
    void load(final Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (final Path source : files.filter(file -> file.toString().endsWith(".source")).sorted().toList()) {
                final String benchmark = source.getFileName().toString().replace(".source", "");
                final List<String> lines = Files.readAllLines(source);
                sources.put(benchmark, new Source(lines.get(0), lines.get(1)));
                values.keySet().removeIf(figure -> figure.benchmark().equals(benchmark));
                load(benchmark, (Map<?, ?>) Json.read(Files.readString(directory.resolve(benchmark + ".json"))));
            }
        }
    }

    private void load(final String benchmark, final Map<?, ?> json) {
        if ("capacity".equals(json.get("command"))) {
            ((Map<?, ?>) json.get("figures")).forEach((name, products) -> ((Map<?, ?>) products).forEach((store, runs) ->
                ((List<?>) runs).forEach(run -> addCapacity(benchmark, name.toString(), store.toString(), ((Number) run).doubleValue()))));
            Json.fields(json.get(PauseEffect.FIELD)).forEach((name, figure) -> addCapacityPauses(benchmark, name, Json.fields(figure)));
        } else {
            load(benchmark, Document.fromJson(json));
        }
    }

    private void addCapacityPauses(final String benchmark, final String name, final Map<String, Object> figure) {
        Json.fields(figure.get("products")).forEach((product, json) -> addPauses(new Figure(benchmark, name, TIME), product,
            figure.get("percentile").toString(), PauseEffect.of(Result.fromJson(Json.object(PauseEffect.FIELD, json)))));
        Json.list(figure.get(SATURATED)).forEach(product -> add(benchmark, name, SATURATED, product.toString(), 1));
    }

    private void addPauses(final Figure figure, final String product, final String percentile, final PauseEffect effect) {
        if (effect != null && effect.decides(percentile)) {
            add(figure.benchmark(), figure.series(), figure.metric() + BETWEEN_PAUSES, product, effect.betweenNs().getOrDefault(percentile, 0L));
        }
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

    private void load(final String benchmark, final Document document) {
        document.runs().stream().flatMap(List::stream).forEach(result -> {
            final String product = result.extraFields().getOrDefault(Result.VARIANT, "cairn").toString();
            final String series = result.series();
            if (result.hasOwnRate()) {
                add(benchmark, series, Summary.RATE, product, result.achievedRate());
            }
            if (result.latency() != null) {
                add(benchmark, series, CALLS, product, result.recordedCount());
                Latency.KEYS.forEach(key -> add(benchmark, series, key, product, result.latency().percentile(key)));
            }
            Stream.concat(FIELDS.stream(), Work.FIELDS.stream()).filter(result.extraFields()::containsKey).forEach(
                key -> add(benchmark, series, key, product, result.extraFields().get(key)));
            Stream.of("snapshots", "flushes").filter(result.extraFields()::containsKey)
                .forEach(key -> add(benchmark, series, BACKGROUND, product, result.extraFields().get(key)));
        });
        final Set<String> withBaseline = new HashSet<>();
        for (final Result result : document.results()) {
            final String product = result.extraFields().getOrDefault(Result.VARIANT, "cairn").toString();
            final PauseEffect effect = PauseEffect.ofRuns(document.runsOf(result));
            PauseEffect.PERCENTILES.forEach(key -> addPauses(new Figure(benchmark, result.series(), key), product, key, effect));
            if (Result.areSaturated(document.runsOf(result))) {
                add(benchmark, result.series(), SATURATED, product, 1);
            }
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
