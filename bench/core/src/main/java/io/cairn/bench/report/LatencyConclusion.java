package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The answer of {@code latency} in words: each kind of call beside RocksDB and its floor, the doubts about each, and who is ahead. */
public final class LatencyConclusion {
    /** The field of {@link Document#extraFields} with RocksDB's results, as a document of their own. */
    public static final String PEER = "rocksdb";
    /** The variant of RocksDB's series that stands beside {@link Result#THROUGH_SNAPSHOT}. */
    public static final String PEER_THROUGH_FLUSH = PEER + ", through a flush";
    /** The field that says why RocksDB was not measured, in its document, and why the replicated put was not, in Cairn's. */
    public static final String NOT_MEASURED = "notMeasured";
    /** The field that lists the labels of the series that are left out of the answer. */
    public static final String DETAILS = "details";
    /** The operation of the puts to a cluster. */
    public static final String REPLICATED_PUT = "replicated put";

    static final List<String> PERCENTILES = List.of("p50", "p99", "p99.9");
    static final String ROUGH = "*";
    static final String LEGEND = "Floor: the least a call needs, without a store. " + ROUGH + " Rough: few calls, or it doubled between runs.";

    private static final double ROUGH_FACTOR = 2;

    private final Document document;
    private final Document peer;

    /** The percentiles of Cairn, RocksDB or the floor. If it has none, the remark says why. */
    record Line(String subject, List<String> figures, String remark) {
    }

    /** One kind of call. Its title has several short parts. */
    record Row(List<String> title, List<Line> lines, List<String> doubts) {
    }

    LatencyConclusion(final Document document) {
        this.document = document;
        peer = document.extraFields().get(PEER) == null ? null : Document.fromJson(document.extraFields().get(PEER));
    }

    static boolean appliesTo(final Document document) {
        return "latency".equals(document.command());
    }

    /** Returns the document with RocksDB's series after Cairn's, for the tables and charts of the details. */
    Document withPeer() {
        if (peer == null || peer.results().isEmpty()) {
            return document;
        }
        final Map<String, Object> configuration = new LinkedHashMap<>(document.configuration());
        configuration.putAll(peer.configuration());
        return new Document(document.command(), document.profile(), document.durability(), configuration, document.machine(),
            concat(document.results(), peer.results()), document.baselines(),
            IntStream.range(0, peer.runs().size()).mapToObj(run -> concat(document.runs().get(run), peer.runs().get(run))).toList(),
            document.extraFields());
    }

    private static <T> List<T> concat(final List<T> first, final List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** Returns the only doubt that concerns every row, if it applies: that other processes kept the machine busy. */
    List<String> warnings() {
        return document.findings().stream().filter(finding -> finding.startsWith(MachineFacts.BUSY_WARNING_PREFIX)).toList();
    }

    /** Says where and what was measured, in two lines. */
    List<String> setting() {
        final Map<String, Object> machine = document.machine();
        final Map<String, Object> data = document.configuration();
        final boolean isOneAtATime = series(true).stream().allMatch(one -> one.rate() == null && inFlight(one) == 1);
        final int runs = document.runs().size();
        final String cores = HtmlReport.show(machine.get("cores"));
        final String access = data.get("distribution") instanceof final String name ? ", " + name.replace("uniform", "random") + " access" : "";
        return List.of(
            "Time of one call on this machine (" + cores + ("1".equals(cores) ? " core, " : " cores, ") + HtmlReport.show(machine.get("fileSystem"))
                + (document.profile() == null ? "" : ", --profile " + document.profile()) + ")"
                + (runs < 2 ? ", in a single run." : ", median of " + runs + " runs."),
            HtmlReport.show(data.get("keys")) + " keys of " + HtmlReport.show(data.get("keyBytes")) + " bytes, values of "
                + HtmlReport.show(data.get("valueBytes")) + " bytes" + access + ". One thread" + (isOneAtATime ? ", one call at a time." : "."));
    }

    /** Returns the rows of the answer, or else those that are details. */
    List<Row> rows(final boolean isAnswer) {
        final List<Row> rows = new ArrayList<>(series(isAnswer).stream().map(this::row).toList());
        if (isAnswer && document.extraFields().get(NOT_MEASURED) instanceof final String reason) {
            rows.add(new Row(List.of(REPLICATED_PUT), List.of(notMeasured("Cairn", reason)), List.of()));
        }
        return rows;
    }

    /** Orders the series by what a call has to wait for. */
    private List<Result> series(final boolean isAnswer) {
        final List<String> details = document.texts(DETAILS);
        return document.results().stream().filter(one -> one.latency() != null && details.contains(one.label()) != isAnswer)
            .sorted(Comparator.comparing(LatencyConclusion::isReplicated).thenComparing(one -> !one.isRead()).thenComparing(this::isSynced)
                .thenComparing(LatencyConclusion::isThroughSnapshot).thenComparing(one -> one.rate() != null)).toList();
    }

    private Row row(final Result one) {
        final List<Line> lines = new ArrayList<>();
        final List<Result> peerRuns = peerRuns(one);
        final List<String> doubts = doubts(one, peerRuns);
        lines.add(line("Cairn", document.runsOf(one), isReplicated(one) ? "a Raft cluster on one thread, local UDP" : againstPeer(one)));
        if (!peerRuns.isEmpty()) {
            lines.add(line("RocksDB", peerRuns, isThroughSnapshot(one) ? "while it flushes its write buffer" : ""));
        } else if (peer != null && one.rate() == null && !isReplicated(one) && peer.extraFields().get(NOT_MEASURED) instanceof final String reason) {
            lines.add(notMeasured("RocksDB", reason));
        }
        floorOf(one).ifPresent(floor -> lines.add(floorLine(one, floor)));
        return new Row(title(one), lines, doubts);
    }

    /** Returns the verdicts on p50 and p99, in the 42 columns that the screen has left for them. */
    private String againstPeer(final Result one) {
        final List<MetricComparison> metrics = Stream.of("p50", "p99").flatMap(key -> compare(one, key).stream()).toList();
        if (!metrics.isEmpty() && metrics.stream().allMatch(MetricComparison::isUndecidedByOverlap)) {
            return "p50 and p99 undecided: the runs overlap";
        }
        return metrics.stream().map(metric -> metric.metric() + ' ' + metric.verdictText().replace("at least ", "≥ "))
            .collect(Collectors.joining(", "));
    }

    private List<String> title(final Result one) {
        final Object durability = one.extraFields().getOrDefault("durability", document.durability());
        final String fsync = isSynced(one) ? "with fsync" : "interval".equals(durability) ? "with later fsync" : "without fsync";
        final List<String> title = new ArrayList<>(isReplicated(one) ?
            List.of("put to " + one.extraFields().get("members") + " members", fsync, HtmlReport.show(one.extraFields().get("keys")) + " keys") :
            List.of(one.isRead() ? one.operation() : "put " + fsync));
        if (isThroughSnapshot(one)) {
            title.add("during a snapshot");
        }
        if (one.rate() != null || inFlight(one) > 1) {
            title.add(one.rate() == null ? Figures.count(inFlight(one)) + " in flight" : Figures.count(one.rate()) + " a second");
        }
        return title;
    }

    private static Line notMeasured(final String subject, final String reason) {
        return new Line(subject, List.of(), "not measured: " + reason);
    }

    private static Line line(final String subject, final List<Result> runs, final String remark) {
        return new Line(subject, figures(runs.stream().map(Result::latency).toList(), MetricComparison.fewestCalls(runs.stream())), remark);
    }

    private static List<String> figures(final List<Latency> runs, final long calls) {
        return PERCENTILES.stream().map(key -> {
            final Spread spread = Spread.summarize(runs.stream().mapToDouble(run -> run.percentile(key)));
            final boolean isRough = calls < MetricComparison.callsNeeded(key) || spread.max() > ROUGH_FACTOR * spread.min();
            return Figures.nanos(spread.median()) + (isRough ? ROUGH : "");
        }).toList();
    }

    /** A floor varies too, so Cairn can come out below it. That is no win. */
    private Line floorLine(final Result one, final Baseline floor) {
        final List<Latency> runs = floor.runs().isEmpty() ? List.of(floor.latency()) : floor.runs();
        final double distance =
            Spread.summarize(document.runsOf(one), "p50").median() / Spread.summarize(runs.stream().mapToDouble(Latency::p50)).median();
        final String work = isReplicated(one) ? "UDP round trip" : isSynced(one) ? "write and fsync" : "copy in memory";
        return new Line("floor", figures(runs, floor.fewestSamples()),
            work + (distance <= 1 ? "; Cairn is at the floor" : "; Cairn: " + Figures.ratio(distance) + " this p50"));
    }

    Optional<Baseline> floorOf(final Result one) {
        final String name = isReplicated(one) ? Baseline.AERON_ROUND_TRIP : isSynced(one) ? Baseline.FSYNC : Baseline.MEMORY_COPY;
        return Baseline.groupCommit(document.baselines(), one, document.durability()).filter(floor -> !isReplicated(one))
            .or(() -> document.baselines().stream().filter(baseline -> baseline.name().equals(name)).findFirst())
            .filter(floor -> floor.latency().p50() > 0);
    }

    private List<String> doubts(final Result one, final List<Result> peerRuns) {
        final List<String> doubts = new ArrayList<>();
        if (isSynced(one) && document.findings().stream().anyMatch(finding -> finding.startsWith(MachineFacts.IN_MEMORY))) {
            doubts.add("fsync reached no disk: give a --data-dir that is not in memory");
        }
        if (one.isSaturated()) {
            doubts.add("saturated at " + Figures.count(one.achievedRate()) + " a second, so this is time in a queue");
        }
        final PauseEffect pauses = PauseEffect.ofRuns(document.runsOf(one));
        if (pauses != null && pauses.matters()) {
            doubts.add("the machine paused for " + PauseReport.percent(pauses.share()) + " of the time");
        }
        if (!isThroughSnapshot(one) && (hasMetCompiler(document.runsOf(one)) || hasMetCompiler(peerRuns))) {
            doubts.add("Java was still compiling, which can raise p99: try a longer --warm-up");
        }
        return doubts;
    }

    /** The figures are medians, which a minority of the runs does not decide. */
    private static boolean hasMetCompiler(final List<Result> runs) {
        return 2 * runs.stream().filter(run -> run.extraFields().get(Result.COMPILER_CORES) instanceof final Number cores
            && cores.doubleValue() > Result.COMPILER_CORES_SETTLED).count() > runs.size();
    }

    private List<Result> peerRuns(final Result one) {
        final String variant = isThroughSnapshot(one) ? PEER_THROUGH_FLUSH : PEER;
        return Stream.ofNullable(peer).flatMap(other -> other.runs().stream()).flatMap(List::stream)
            .filter(run -> run.series().equals(one.series()) && variant.equals(run.extraFields().get(Result.VARIANT))).toList();
    }

    private Optional<MetricComparison> compare(final Result one, final String key) {
        final List<Result> peerRuns = peerRuns(one);
        return peerRuns.size() < Caveats.RUNS_MIN ? Optional.empty() : Optional.of(MetricComparison.of(key, document.runsOf(one), peerRuns,
            Baseline.groupCommitRuns(document.baselines(), one, document.durability()), MetricComparison.TOLERANCE_IN_TURNS_PERCENT));
    }

    /** Returns every comparison with RocksDB. A floor is never an opponent. */
    List<SeriesComparison> comparisons() {
        return series(true).stream().filter(one -> compare(one, "p50").isPresent()).map(one -> new SeriesComparison(
            String.join(" ", title(one)), "Cairn", "RocksDB", null, PERCENTILES.stream().map(key -> compare(one, key).orElseThrow()).toList()))
            .toList();
    }

    /** Returns one sentence that says who is ahead at the median, and by how much. */
    String verdict() {
        if (series(true).stream().allMatch(one -> peerRuns(one).isEmpty())) {
            return "RocksDB was not measured, so these rows show only how far Cairn is from the floor.";
        }
        final List<SeriesComparison> comparisons = comparisons();
        if (comparisons.isEmpty()) {
            return "There are too few runs to say who is ahead; use --runs " + Caveats.RUNS_MIN + " or more.";
        }
        return Stream.of(
            clause("Cairn is faster than RocksDB for ", " and ", comparisons, Verdict.BETTER::equals),
            clause("RocksDB is faster than Cairn for ", " and ", comparisons, Verdict.WORSE::equals),
            clause("neither store is clearly ahead for ", " or ", comparisons, verdict -> verdict == Verdict.TIE || verdict.isInconclusive()))
            .flatMap(Optional::stream).collect(Collectors.joining("; ", "At p50, ", "."));
    }

    private static Optional<String> clause(
        final String start, final String conjunction, final List<SeriesComparison> comparisons, final Predicate<Verdict> isMeant) {
        final List<String> calls = comparisons.stream().filter(one -> isMeant.test(one.metrics().get(0).verdict())).map(one -> {
            final MetricComparison median = one.metrics().get(0);
            final boolean isDecided = median.verdict() == Verdict.BETTER || median.verdict() == Verdict.WORSE;
            return "a " + one.series().replaceFirst("^put .* (?=during)", "put ") + (isDecided ? " (" + median.factorText() + ')' : "");
        }).toList();
        return calls.isEmpty() ? Optional.empty() : Optional.of(start + String.join(", ", calls).replaceFirst(", (?!.*, )", conjunction));
    }

    private boolean isSynced(final Result one) {
        return one.waitsForFsync(document.durability());
    }

    private static boolean isReplicated(final Result one) {
        return REPLICATED_PUT.equals(one.operation());
    }

    private static boolean isThroughSnapshot(final Result one) {
        return Result.THROUGH_SNAPSHOT.equals(one.extraFields().get(Result.VARIANT));
    }

    private static long inFlight(final Result one) {
        return one.extraFields().get("inFlight") instanceof final Number inFlight ? inFlight.longValue() : 1;
    }
}
