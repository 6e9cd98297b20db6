package io.cairn.bench.report;

import io.cairn.bench.report.RatePoint.State;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Finds the highest of several offered rates at which each store keeps its p99 within a bound, and says what qualifies that answer. */
public final class RateSweep {
    /** The field of {@link Document#extraFields} that holds the bound. Only a document with several rates has it. */
    public static final String BOUND = "p99BoundNs";
    /** The field of the JSON that holds the headline. */
    static final String FIELD = "highestRates";

    private final long boundNs;
    private final List<Line> lines = new ArrayList<>();

    /** One store with one number of threads, at ascending rates. */
    record Line(String name, String store, Object threads, List<RatePoint> points) {
        Optional<RatePoint> highest() {
            return points.stream().filter(point -> point.state() == State.HELD).max(Comparator.comparingLong(RatePoint::rate));
        }

        String answer() {
            final boolean isUnknown = points.stream().anyMatch(point -> point.state() == State.FEW_CALLS);
            return highest().map(point -> perSecond(point.rate())).orElse(isUnknown ? "unknown" : "none");
        }
    }

    RateSweep(final Document document) {
        boundNs = document.extraFields().get(BOUND) instanceof final Number bound ? bound.longValue() : 0;
        final Map<List<String>, Map<Long, Result>> totals = new LinkedHashMap<>();
        for (final Result result : document.results()) {
            if (boundNs > 0 && result.isWholeOfferedRate() && result.latency() != null) {
                // The total precedes the operations, one of which may have a share that rounds to the whole.
                totals.computeIfAbsent(List.of(String.valueOf(result.extraFields().get(Result.VARIANT)), result.mode()), key -> new TreeMap<>())
                    .putIfAbsent(result.offeredRate(), result);
            }
        }
        totals.forEach((key, byRate) -> {
            final List<RatePoint> points = byRate.values().stream()
                .map(total -> new RatePoint(total, document.runsOf(total), PauseEffect.ofRuns(document.runsOf(total)), boundNs)).toList();
            final String name = "open".equals(key.get(1)) ? key.get(0) : String.join(", ", key);
            lines.add(new Line(name, key.get(0), points.get(0).total().extraFields().get("threads"), points));
        });
    }

    List<Line> lines() {
        return lines;
    }

    long boundNs() {
        return boundNs;
    }

    String title() {
        return "Highest rate with p99 within " + Figures.roundNanos(boundNs);
    }

    static String perSecond(final long rate) {
        return Figures.count(rate) + "/s";
    }

    /** Returns what a reader must know beside {@link Line#answer}. */
    List<String> remarks(final Line line) {
        final List<String> remarks = new ArrayList<>();
        final RatePoint highest = line.highest().orElse(null);
        final long heldRate = highest == null ? 0 : highest.rate();
        if (heldRate == line.points().get(line.points().size() - 1).rate()) {
            remarks.add("it holds at the highest rate tried, so its limit may be higher");
        }
        if (highest != null && highest.runsWithinBound() < highest.runs().size()) {
            remarks.add("it holds that rate in only " + highest.runsWithinBound() + " of " + highest.runs().size() + " runs");
        }
        final List<RatePoint> lower = line.points().stream().filter(point -> point.rate() < heldRate)
            .filter(point -> point.state() != State.HELD && point.state() != State.FEW_CALLS).toList();
        addRemark(remarks, "it fails at the lower ", lower, "");
        final List<RatePoint> paused = line.points().stream().filter(point -> point.state() == State.PAUSED).toList();
        addRemark(remarks, "at ", paused.stream().filter(point -> !usesUpQuota(point)).toList(), " it fails only because of the machine's pauses");
        addRemark(remarks, "at ", paused.stream().filter(this::usesUpQuota).toList(), " it probably uses up the CPU quota, which counts against it");
        addRemark(remarks, "too few calls for a p99 at ", line.points().stream().filter(point -> point.state() == State.FEW_CALLS).toList(),
            "; lengthen --duration");
        return remarks;
    }

    private static void addRemark(final List<String> remarks, final String before, final List<RatePoint> points, final String after) {
        if (!points.isEmpty()) {
            remarks.add(points.stream().map(point -> perSecond(point.rate())).collect(Collectors.joining(", ", before, after)));
        }
    }

    /** A store causes its pauses if its own control group throttles it, or if another one needs less at the same rate and is paused less. */
    private boolean usesUpQuota(final RatePoint point) {
        return point.pauses().limitCores() > 0 || lines.stream().flatMap(line -> line.points().stream())
            .filter(other -> other.rate() == point.rate() && other.pauses() != null && other.state() != State.UNREACHED)
            .anyMatch(other -> PauseReport.usesQuotaSooner(point.pauses(), other.pauses()));
    }

    /** Returns the headline as text that ends with an empty line, or nothing for a document with one rate. */
    String headline(final String prefix) {
        final List<List<String>> rows = new ArrayList<>(List.of(List.of(prefix + title() + ':')));
        for (final Line line : lines) {
            rows.add(List.of("  " + line.name(), line.answer()));
            remarks(line).forEach(remark -> rows.add(List.of("    " + remark)));
        }
        return lines.isEmpty() ? "" : String.join("\n", Columns.ofText(rows)) + "\n\n";
    }

    /** Returns the cells of a heading, and for each store those of its name and of each rate. */
    List<List<String>> rows() {
        final List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("offered rate", "50%", "99%", "99.9%", "99% between", "paused", "result"));
        for (final Line line : lines) {
            rows.add(List.of(line.name()));
            for (final RatePoint point : line.points()) {
                final List<String> row = new ArrayList<>(List.of("  " + perSecond(point.rate())));
                RatePoint.PERCENTILES.forEach(key -> row.add(point.hasCallsFor(key) ? Figures.nanos(point.ns(key)) : "–"));
                final Long betweenNs = point.betweenNs(RatePoint.JUDGED);
                row.addAll(List.of(betweenNs == null ? "" : Figures.nanos(betweenNs), point.describePauses(), point.describeState()));
                rows.add(row);
            }
        }
        return rows;
    }

    List<Map<String, Object>> toJson() {
        return lines.stream().map(line -> Json.object("variant", line.store(), "threads", line.threads(),
            "rate", line.highest().map(RatePoint::rate).orElse(null), "remarks", remarks(line),
            "points", line.points().stream().map(RatePoint::toJson).toList())).toList();
    }
}
