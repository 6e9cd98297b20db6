package io.cairn.engine.cli.stat;

import io.cairn.engine.cli.command.Json;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.HistogramSample;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Formats a node's counters as JSON, or as text with the rates since the previous report. Not thread-safe. */
final class StatReport {
    private static final String[] STATES = {"starting", "running", "failed", "closed"};

    private final boolean hasStackTraces;
    private final Map<String, Long> previous = new HashMap<>();
    private List<HistogramSample> previousHistograms = List.of();
    private long previousNs;
    private long previousStartMs;

    StatReport(final boolean hasStackTraces) {
        this.hasStackTraces = hasStackTraces;
    }

    private static String state(final CountersView view, final List<CounterSample> samples) {
        final long value = StatCommand.value(samples, EngineCounter.NODE_STATE);
        final String state = value >= 0 && value < STATES.length ? STATES[(int)value] : "unknown";
        final boolean endedByItself = value == EngineCounter.STATE_CLOSED || value == EngineCounter.STATE_FAILED;
        return view.process().isAlive() || endedByItself ? state : "gone without closing";
    }

    String text(final CountersView view, final boolean withRates) {
        final List<CounterSample> samples = view.samples();
        final long nowNs = System.nanoTime();
        final double seconds = (nowNs - previousNs) / 1e9;
        if (view.nodeStartMs() != previousStartMs) {
            // The node has restarted and its counters were reset, so discard the previous samples.
            previous.clear();
            previousHistograms = List.of();
            previousStartMs = view.nodeStartMs();
        }
        final StringBuilder text = new StringBuilder(4096);
        text.append(String.format(Locale.ROOT, "node %d  pid %d (%s)  %s  since %s  at %s%n", view.nodeId(), view.process().pid(),
            view.process().isAlive() ? "alive" : "not running", state(view, samples), Instant.ofEpochMilli(view.nodeStartMs()), Instant.now()));
        new NodeSummary(samples, view.process().isAlive()).appendTo(text);
        for (final CounterSample sample : samples) {
            text.append(String.format(Locale.ROOT, "%-28s %20s", sample.label(), formatValue(sample)));
            final Long before = previous.put(sample.label(), sample.value());
            if (withRates && before != null && sample.counter().kind() == EngineCounter.Kind.COUNTER) {
                text.append(String.format(Locale.ROOT, " %,16.0f/s", (sample.value() - before) / seconds));
            }
            text.append(System.lineSeparator());
        }
        final List<HistogramSample> histograms = view.histograms();
        LatencySummary.appendTo(text, histograms, withRates ? previousHistograms : List.of());
        previousHistograms = histograms;
        appendDerived(text, samples);
        new StorageSummary(samples).appendTo(text);
        for (final CountersView.ErrorSample error : view.errors()) {
            text.append(String.format(Locale.ROOT, "error %d times, first %s, last %s: %s%n", error.count(), Instant.ofEpochMilli(error.firstMs()),
                Instant.ofEpochMilli(error.lastMs()), hasStackTraces ? error.trace() : firstLine(error.trace())));
        }
        previousNs = nowNs;
        return text.toString().stripTrailing();
    }

    private static void appendDerived(final StringBuilder text, final List<CounterSample> samples) {
        // Scripts match these labels, so their word for an fsync must not change.
        appendRatio(text, "entries per force", "%20.1f", StatCommand.ratio(samples, EngineCounter.FORCED_ENTRIES, EngineCounter.FORCES));
        appendRatio(text, "mean force time", "%17.1f us", StatCommand.ratio(samples, EngineCounter.FORCE_TIME, EngineCounter.FORCES) / 1_000);
        appendRatio(text, "mean apply time per entry", "%17.3f us",
            StatCommand.ratio(samples, EngineCounter.APPLY_TIME, EngineCounter.APPLIED_ENTRIES) / 1_000);
    }

    private static void appendRatio(final StringBuilder text, final String label, final String format, final double ratio) {
        if (Double.isFinite(ratio)) {
            text.append(String.format(Locale.ROOT, "%-28s " + format + "%n", label, ratio));
        }
    }

    private static String threading(final List<CounterSample> samples) {
        return samples.stream().filter(sample -> sample.counter() == EngineCounter.THREADING).findFirst().map(StatReport::formatValue).orElse(
            "unknown");
    }

    /** Returns the name of a threading mode, as used in the setting {@code threading.mode}. */
    private static String threading(final long value) {
        final ThreadingMode[] modes = ThreadingMode.values();
        return value >= 0 && value < modes.length ? modes[(int)value].name().toLowerCase(Locale.ROOT) : "unknown";
    }

    private static String formatValue(final CounterSample sample) {
        if (sample.counter() == EngineCounter.THREADING) {
            return threading(sample.value());
        }
        if (sample.counter() == EngineCounter.SNAPSHOT_REASON || sample.counter() == EngineCounter.WRITE_STALL_REASON) {
            return StorageSummary.reasonName(sample.value());
        }
        if (sample.counter() == EngineCounter.CLUSTER_INFO) {
            return Long.toHexString(sample.value());
        }
        if (sample.counter() == EngineCounter.TLS_EXPIRY) {
            return String.format(Locale.ROOT, "%,.1f days", (double)sample.value() / TimeUnit.DAYS.toNanos(1));
        }
        return switch (sample.counter().unit()) {
            case NONE -> String.format(Locale.ROOT, "%,d", sample.value());
            case BYTES -> String.format(Locale.ROOT, "%,d B", sample.value());
            case NANOSECONDS -> String.format(Locale.ROOT, "%,.1f us", sample.value() / 1e3);
        };
    }

    private static String firstLine(final String trace) {
        final int end = trace.indexOf('\n');
        return (end < 0 ? trace : trace.substring(0, end)).strip();
    }

    String json(final CountersView view) {
        final List<CounterSample> samples = view.samples();
        final Json json = new Json().object()
            .put("file", view.file().toString()).put("node", view.nodeId()).put("pid", view.process().pid()).put("alive", view.process().isAlive())
            .put("state", state(view, samples)).put("threading", threading(samples))
            .put("startedMs", view.nodeStartMs()).put("timeMs", System.currentTimeMillis())
            .object("counters");
        samples.forEach(sample -> json.put(sample.label(), sample.value()));
        json.endObject().object("derived")
            .put("entriesPerForce", StatCommand.ratio(samples, EngineCounter.FORCED_ENTRIES, EngineCounter.FORCES))
            .put("meanForceNs", StatCommand.ratio(samples, EngineCounter.FORCE_TIME, EngineCounter.FORCES))
            .put("meanApplyNs", StatCommand.ratio(samples, EngineCounter.APPLY_TIME, EngineCounter.APPLIED_ENTRIES));
        new StorageSummary(samples).putInto(json);
        LatencySummary.putInto(json.endObject().object("latency"), view.histograms());
        json.endObject().array("errors");
        for (final CountersView.ErrorSample error : view.errors()) {
            json.object().put("count", error.count()).put("firstMs", error.firstMs()).put("lastMs", error.lastMs())
                .put("error", hasStackTraces ? error.trace() : firstLine(error.trace())).endObject();
        }
        return json.endArray().endObject().toString();
    }
}
