package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Renders latency by percentile, with one chart for each operation. A product has the same colour in every chart, and a file the same line style.
 * Where there are no products or other variants, the colour shows the kind of load. The report of {@code tune} has one chart for each setting.
 */
final class HtmlCharts {
    private static final List<String> LINE_STYLES = List.of("", " dotted", " dash-dot", " thin");
    private static final int BASELINES_MAX = 2;

    private final List<Document> documents;
    private final List<String> names;
    private final List<Result> measured;
    private final boolean hasVariants;
    private final List<String> colours;
    /** The settings of a single report of {@code tune}, in the order of their charts. It is empty for any other report. */
    private final List<String> tuned;

    HtmlCharts(final Differences differences) {
        documents = differences.documents();
        names = differences.names();
        measured = documents.stream().flatMap(document -> document.results().stream()).filter(result -> result.latency() != null).toList();
        hasVariants = measured.stream().anyMatch(result -> result.extraFields().containsKey(Result.VARIANT));
        colours = measured.stream().map(this::curveName).distinct().toList();
        tuned = documents.size() == 1 && TuneConclusion.appliesTo(documents.get(0)) ?
            new TuneConclusion(documents.get(0)).settings().stream().map(TuneConclusion.Setting::name).toList() : List.of();
    }

    private String chartName(final Result result) {
        if (!tuned.isEmpty()) {
            return TuneConclusion.settingOf(result);
        }
        return hasVariants ? result.series() : result.operation();
    }

    private String curveName(final Result result) {
        final String load = result.series().substring(result.operation().length()).replaceFirst("^, ", "");
        return hasVariants ? String.valueOf(result.extraFields().getOrDefault(Result.VARIANT, "cairn")) : load;
    }

    String render() {
        final StringBuilder out = new StringBuilder();
        measured.stream().map(this::chartName).distinct().sorted(Comparator.comparingInt(tuned::indexOf)).forEach(name -> out.append(chart(name)));
        final String baselines = documents.get(0).baselines().isEmpty() ? "" : " Dashed and grey: baselines of the machine, measured in "
            + (documents.size() > 1 ? Html.escape(names.get(0)) : "the same run") + '.';
        return out.isEmpty() ? "" : Html.panel("Latency by percentile", out + "<p class=\"note\">Each curve is the median of the runs, as in the "
            + "headlines. Each step to the right is ten times rarer; the time axis is logarithmic." + baselines + "</p>\n");
    }

    private String chart(final String name) {
        final List<PercentileChart.Series> curves = new ArrayList<>();
        for (int i = 0; i < documents.size(); i++) {
            for (final Result result : documents.get(i).results()) {
                if (result.latency() != null && chartName(result).equals(name)) {
                    final int colour = tuned.isEmpty() ? colours.indexOf(curveName(result)) : curves.size();
                    final String style = " c" + colour % Html.PALETTE + LINE_STYLES.get((i + colour / Html.PALETTE) % LINE_STYLES.size());
                    final String label = (documents.size() > 1 ? names.get(i) + ": " : "") + (curveName(result).isEmpty() ? name : curveName(result));
                    final long count = MetricComparison.fewestCalls(documents.get(i).runsOf(result).stream());
                    curves.add(new PercentileChart.Series(label, "s" + curves.size() + style, documents.get(i).medianLatency(result), count));
                }
            }
        }
        for (final Baseline baseline : baselines(measured.stream().filter(result -> chartName(result).equals(name)).toList())) {
            // Files of earlier releases do not have the runs of every baseline.
            final String label = baseline.label() + (baseline.runs().isEmpty() && documents.get(0).runs().size() > 1 ? ", all runs together" : "");
            final String style = "s" + curves.size() + " floor f-" + baseline.name().replaceAll("[^A-Za-z0-9]", "-");
            curves.add(new PercentileChart.Series(label, style, baseline.medianLatency(), baseline.fewestSamples()));
        }
        final StringBuilder out = new StringBuilder("<div class=\"percentiles\"><h3>" + Html.escape(name) + "</h3><div class=\"legend\">");
        for (int i = 0; i < curves.size(); i++) {
            out.append("<label><input type=\"checkbox\" checked data-series=\"s").append(i).append("\"><span class=\"key ")
                .append(Html.escape(curves.get(i).styleClass())).append("\"></span>").append(Html.escape(curves.get(i).label()))
                .append("<output></output></label>");
        }
        return out.append("</div>\n<div class=\"scroll\">").append(new PercentileChart(curves).draw())
            .append("</div>\n<script type=\"application/json\">")
            .append(Json.writeCompact(curves.stream().map(one -> one.latency().points()).toList())).append("</script></div>\n").toString();
    }

    /**
     * Returns the baselines that are nearest to what the series do: the disk's for fsynced writes, a message's round trip for other writes, and the
     * jitter for reads. A chart of several products has only the disk's, and one of {@code latency} its row's floor. The tables have all of them.
     */
    private List<Baseline> baselines(final List<Result> results) {
        final Document document = documents.get(0);
        if (document.extraFields().containsKey(LatencyConclusion.PEER)) {
            return new LatencyConclusion(document).floorOf(results.get(0)).stream().toList();
        }
        final List<Baseline> groupCommits =
            results.stream().flatMap(result -> Baseline.groupCommit(document.baselines(), result, document.durability()).stream()).toList();
        final boolean hasProducts = measured.stream().map(result -> result.extraFields().get(Result.VARIANT))
            .anyMatch(variant -> variant != null && !Result.THROUGH_SNAPSHOT.equals(variant));
        final List<String> others = new ArrayList<>();
        if (results.stream().anyMatch(result -> result.waitsForFsync(document.durability())) && (!hasProducts || groupCommits.isEmpty())) {
            others.addAll(List.of(Baseline.CONCURRENT_FSYNC, Baseline.FSYNC));
        }
        if (!hasProducts) {
            others.add(Baseline.AERON_ROUND_TRIP);
            if (results.stream().anyMatch(result -> !result.isRead() && result.rate() == null)) {
                others.add(Baseline.RING_ROUND_TRIP);
            }
            others.addAll(List.of(Baseline.JITTER_UNDER_LOAD, Baseline.JITTER));
        }
        final Stream<Baseline> named = others.stream().flatMap(name -> document.baselines().stream().filter(one -> one.name().equals(name)));
        return Stream.concat(groupCommits.stream(), named).distinct().limit(BASELINES_MAX).toList();
    }
}
