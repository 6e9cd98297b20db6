package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Draws a timeline as SVG: latency on a logarithmic axis, numbered spikes, and below them one lane for each kind of event. */
final class TimelineChart {
    private static final int WIDTH = 1000;
    private static final int LEFT = 136;
    private static final int RIGHT = 944;
    private static final int TOP = 24;
    private static final int PLOT_BOTTOM = 220;
    private static final int LANES_TOP = PLOT_BOTTOM + 10;
    private static final int LANE_HEIGHT = 16;
    private static final int TIME_TICKS_MAX = 10;
    private static final double EVENT_WIDTH_MIN = 1.2;

    private final Timeline timeline;
    private final double spanNs;
    private final int lowLog;
    private final int highLog;
    private final int bottom;
    private final StringBuilder out = new StringBuilder(1 << 15);

    TimelineChart(final Timeline timeline) {
        this.timeline = timeline;
        spanNs = (double) timeline.intervalNs() * timeline.worstNs().size();
        lowLog = (int) Math.log10(timeline.meanNs().stream().filter(ns -> ns > 0).min(Long::compare).orElse(1L));
        highLog = Math.max(lowLog + 1, (int) Math.ceil(Math.log10(Math.max(1, timeline.maxNs()))));
        bottom = LANES_TOP + LANE_HEIGHT * timeline.lanes().size();
    }

    String draw() {
        print("<svg class=\"timeline\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"Latency over time\">", WIDTH, bottom + 26);
        for (int i = 0; i < timeline.lanes().size(); i += 2) {
            print("<rect class=\"stripe\" x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\"/>",
                LEFT, LANES_TOP + i * LANE_HEIGHT, RIGHT - LEFT, LANE_HEIGHT);
        }
        drawAxes();
        for (final Timeline.Spike spike : timeline.spikes()) {
            drawSpan("band", spike.startNs(), spike.latencyNs(), TOP, bottom - TOP, "");
        }
        drawLatency("mean", timeline.meanNs());
        drawLatency("worst", timeline.worstNs());
        for (int i = 0; i < timeline.lanes().size(); i++) {
            drawLane(i);
        }
        drawSpikes();
        return out.append("</svg>\n").toString();
    }

    private void drawAxes() {
        for (int decade = lowLog; decade <= highLog; decade++) {
            final double y = y(Math.pow(10, decade));
            print("<line class=\"grid\" x1=\"%d\" x2=\"%d\" y1=\"%.1f\" y2=\"%.1f\"/>", LEFT, RIGHT, y, y);
            print("<text class=\"tick\" text-anchor=\"end\" x=\"%d\" y=\"%.1f\">%s</text>", LEFT - 8, y + 4, tick(Math.pow(10, decade)));
        }
        final double unit = Math.pow(10, Math.floor(Math.log10(spanNs / TIME_TICKS_MAX)));
        final double stepNs = unit * Stream.of(1, 2, 5).filter(step -> spanNs / (step * unit) <= TIME_TICKS_MAX).findFirst().orElse(10);
        for (int i = 0; i * stepNs <= spanNs; i++) {
            final double x = x(i * stepNs);
            print("<line class=\"grid\" x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\"/>", x, x, TOP, bottom);
            print("<text class=\"tick\" text-anchor=\"middle\" x=\"%.1f\" y=\"%d\">%s</text>", x, bottom + 18, i == 0 ? "0" : tick(i * stepNs));
        }
        print("<text class=\"tick\" text-anchor=\"end\" x=\"%d\" y=\"%d\">events</text>", WIDTH - 2, LANES_TOP - 4);
    }

    private static String tick(final double nanos) {
        return Figures.nanos(nanos).replaceFirst("(\\.\\d*[1-9])0+ |\\.0+ ", "$1 ");
    }

    /** Draws a latency line. The line continues across idle intervals but breaks across a stall, which thus appears as a gap followed by a peak. */
    private void drawLatency(final String styleClass, final List<Long> latenciesNs) {
        final StringBuilder path = new StringBuilder();
        int previous = -1;
        for (int i = 0; i < latenciesNs.size(); i++) {
            if (latenciesNs.get(i) > 0) {
                final double gapNs = (double) (i - previous - 1) * timeline.intervalNs();
                final boolean isJoined = previous >= 0 && (gapNs == 0 || timeline.worstNs().get(i) < gapNs / 2);
                path.append(String.format(Locale.ROOT, isJoined ? "L%.1f %.1f" : "M%.1f %.1fh0", x((i + 0.5) * timeline.intervalNs()),
                    y(latenciesNs.get(i))));
                previous = i;
            }
        }
        print("<path class=\"trace %s\" d=\"%s\"/>", styleClass, path);
    }

    private void drawLane(final int index) {
        final Timeline.Lane lane = timeline.lanes().get(index);
        final int top = LANES_TOP + index * LANE_HEIGHT;
        print("<g class=\"%s\"><text class=\"%s\" text-anchor=\"end\" x=\"%d\" y=\"%d\">%s</text>",
            colour(lane.name()), lane.count() == 0 ? "tick" : "name", LEFT - 8, top + 12, Html.escape(lane.name()));
        print("<text class=\"tick\" text-anchor=\"end\" x=\"%d\" y=\"%d\">%s</text>", WIDTH - 2, top + 12,
            lane.isMeasured() ? Figures.count(lane.count()) : "n/a");
        for (final Timeline.Event event : lane.events()) {
            drawSpan("event", event.startNs(), event.durationNs(), top + 2, LANE_HEIGHT - 4,
                (Figures.nanos(event.durationNs()) + ' ' + event.detail()).strip());
        }
        print("</g>");
    }

    private void drawSpan(final String styleClass, final long startNs, final long durationNs, final int top, final int height, final String title) {
        final double x = x(startNs);
        print("<rect class=\"%s\" x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\">%s</rect>", styleClass, x, top,
            Math.max(EVENT_WIDTH_MIN, x((double) startNs + durationNs) - x), height, title.isEmpty() ? "" : Html.tags("title", List.of(title)));
    }

    /** Draws the spike markers, the worst one last so that it is on top. */
    private void drawSpikes() {
        for (int i = timeline.spikes().size() - 1; i >= 0; i--) {
            final Timeline.Spike spike = timeline.spikes().get(i);
            final double x = x((double) spike.startNs() + spike.latencyNs());
            final double y = y(spike.latencyNs());
            print("<g class=\"spike %s\"><title>%s</title><circle cx=\"%.1f\" cy=\"%.1f\" r=\"8\"/><text x=\"%.1f\" y=\"%.1f\">%d</text></g>",
                colour(spike.cause()), Html.escape(Figures.nanos(spike.latencyNs()) + ": " + spike.summary()), x, y - 9, x, y - 5.5, i + 1);
        }
    }

    /** Returns an HTML table of the spikes, with the same numbers and colours as the chart. */
    String spikeTable() {
        if (timeline.spikes().isEmpty()) {
            return "<p class=\"note\">No operation took " + tick(Timeline.SPIKE_NS_MIN) + " or longer.</p>\n";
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

    private void print(final String format, final Object... arguments) {
        out.append(String.format(Locale.ROOT, format, arguments)).append('\n');
    }

    private double x(final double timeNs) {
        return LEFT + (RIGHT - LEFT) * Math.max(0, Math.min(1, timeNs / spanNs));
    }

    private double y(final double nanos) {
        return PLOT_BOTTOM - (PLOT_BOTTOM - TOP) * Math.max(0, Math.min(1, (Math.log10(Math.max(1, nanos)) - lowLog) / (highLog - lowLog)));
    }
}
