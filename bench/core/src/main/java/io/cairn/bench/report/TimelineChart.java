package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Draws a timeline as SVG: latency on a logarithmic axis, numbered spikes, and below them one lane for each kind of event. */
final class TimelineChart {
    private static final int LEFT = 136;
    private static final int RIGHT = 944;
    private static final int TOP = 24;
    private static final int PLOT_BOTTOM = 220;
    private static final int LANES_TOP = PLOT_BOTTOM + 10;
    private static final int LANE_HEIGHT = 16;
    private static final int TIME_TICKS_MAX = 10;
    private static final double EVENT_WIDTH_MIN = 1.2;

    private final Timeline timeline;
    private final int bottom;
    private final Axis x;
    private final Axis y;
    private final Chart chart;

    TimelineChart(final Timeline timeline) {
        this.timeline = timeline;
        final int lowLog = (int) Math.log10(timeline.meanNs().stream().filter(ns -> ns > 0).min(Long::compare).orElse(1L));
        bottom = LANES_TOP + LANE_HEIGHT * timeline.lanes().size();
        x = timeAxis((double) timeline.intervalNs() * timeline.worstNs().size());
        y = Axis.logTime(lowLog, Math.max(lowLog + 1, Math.ceil(Math.log10(Math.max(1, timeline.maxNs())))), PLOT_BOTTOM, TOP);
        chart = new Chart("timeline", "Latency over time", bottom + 26, "", x, y);
    }

    private static Axis timeAxis(final double spanNs) {
        final double unit = Math.pow(10, Math.floor(Math.log10(spanNs / TIME_TICKS_MAX)));
        final double stepNs = unit * Stream.of(1, 2, 5).filter(step -> spanNs / (step * unit) <= TIME_TICKS_MAX).findFirst().orElse(10);
        return new Axis(0, spanNs, LEFT, RIGHT, false, IntStream.rangeClosed(0, (int) (spanNs / stepNs))
            .mapToObj(i -> new Axis.Tick(i * stepNs, i == 0 ? "0" : Figures.roundNanos(i * stepNs), false)).toList());
    }

    String draw() {
        for (int i = 0; i < timeline.lanes().size(); i += 2) {
            chart.print("<rect class=\"stripe\" x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\"/>",
                LEFT, LANES_TOP + i * LANE_HEIGHT, RIGHT - LEFT, LANE_HEIGHT);
        }
        chart.axes(bottom, "");
        chart.text("tick", "end", Chart.WIDTH - 2, LANES_TOP - 4, "events");
        for (final Timeline.Spike spike : timeline.spikes()) {
            drawSpan("band", spike.startNs(), spike.latencyNs(), TOP, bottom - TOP, "");
        }
        drawLatency("mean", timeline.meanNs());
        drawLatency("worst", timeline.worstNs());
        for (int i = 0; i < timeline.lanes().size(); i++) {
            drawLane(i);
        }
        drawSpikes();
        return chart.finish();
    }

    /** Draws a latency line. The line continues across idle intervals but breaks across a stall, which thus appears as a gap followed by a peak. */
    private void drawLatency(final String styleClass, final List<Long> latenciesNs) {
        final StringBuilder path = new StringBuilder();
        int previous = -1;
        for (int i = 0; i < latenciesNs.size(); i++) {
            if (latenciesNs.get(i) > 0) {
                final double gapNs = (double) (i - previous - 1) * timeline.intervalNs();
                final boolean isJoined = previous >= 0 && (gapNs == 0 || timeline.worstNs().get(i) < gapNs / 2);
                path.append((isJoined ? "L%s" : "M%sh0").formatted(chart.point((i + 0.5) * timeline.intervalNs(), latenciesNs.get(i))));
                previous = i;
            }
        }
        chart.print("<path class=\"trace %s\" d=\"%s\"/>", styleClass, path);
    }

    private void drawLane(final int index) {
        final Timeline.Lane lane = timeline.lanes().get(index);
        final int top = LANES_TOP + index * LANE_HEIGHT;
        chart.print("<g class=\"%s\">", colour(lane.name()));
        chart.text(lane.count() == 0 ? "tick" : "name", "end", LEFT - 10, top + 12, lane.name());
        chart.text("tick", "end", Chart.WIDTH - 2, top + 12, lane.isMeasured() ? Figures.count(lane.count()) : "n/a");
        for (final Timeline.Event event : lane.events()) {
            drawSpan("event", event.startNs(), event.durationNs(), top + 2, LANE_HEIGHT - 4,
                (Figures.nanos(event.durationNs()) + ' ' + event.detail()).strip());
        }
        chart.print("</g>");
    }

    private void drawSpan(final String styleClass, final long startNs, final long durationNs, final int top, final int height, final String title) {
        final double left = x.pixel(startNs);
        chart.print("<rect class=\"%s\" x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\">%s</rect>", styleClass, left, top,
            Math.max(EVENT_WIDTH_MIN, x.pixel((double) startNs + durationNs) - left), height,
            title.isEmpty() ? "" : Html.tags("title", List.of(title)));
    }

    /** Draws the spike markers, the worst one last so that it is on top. */
    private void drawSpikes() {
        for (int i = timeline.spikes().size() - 1; i >= 0; i--) {
            final Timeline.Spike spike = timeline.spikes().get(i);
            final double atX = x.pixel((double) spike.startNs() + spike.latencyNs());
            final double atY = y.pixel(spike.latencyNs());
            chart.print(
                "<g class=\"spike %s\"><title>%s</title><circle cx=\"%.1f\" cy=\"%.1f\" r=\"8\"/><text x=\"%.1f\" y=\"%.1f\">%d</text></g>",
                colour(spike.cause()), Html.escape(Figures.nanos(spike.latencyNs()) + ": " + spike.summary()), atX, atY - 9, atX, atY - 5.5, i + 1);
        }
    }

    /** Returns an HTML table of the spikes, with the same numbers and colours as the chart. */
    String spikeTable() {
        if (timeline.spikes().isEmpty()) {
            return "<p class=\"note\">No operation took " + Figures.roundNanos(Timeline.SPIKE_NS_MIN) + " or longer.</p>\n";
        }
        final List<String> rows = new ArrayList<>();
        for (final Timeline.Spike spike : timeline.spikes()) {
            rows.add("<tr><th>" + (rows.size() + 1) + "</th>"
                + Html.tags("td", List.of(spike.operation(), Figures.seconds(spike.startNs()), Figures.nanos(spike.latencyNs())))
                + "<td class=\"cause " + colour(spike.cause()) + "\">" + Html.escape(spike.cause()) + "</td>"
                + Html.tags("td", List.of(spike.describeOverlaps())) + "</tr>\n");
        }
        final List<String> columns = List.of("spike", "operation", "at", "latency", "cause", "overlapped by");
        return "<div class=\"spikes\">" + Html.table(columns, String.join("", rows)) + "</div>\n";
    }

    private String colour(final String laneName) {
        final int index = timeline.lanes().stream().map(Timeline.Lane::name).toList().indexOf(laneName);
        return index < 0 || index >= Html.PALETTE ? "plain" : "c" + index;
    }
}
