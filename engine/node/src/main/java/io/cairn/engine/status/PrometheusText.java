package io.cairn.engine.status;

import io.cairn.telemetry.LatencyHistogram;

import java.math.BigDecimal;
import java.util.List;
import java.util.Set;

/**
 * Writes samples in the text exposition format of Prometheus, version 0.0.4.
 */
final class PrometheusText {
    private static final double NANOSECONDS_PER_SECOND = 1e9;
    /** Each bucket is a time series, so only the bounds 1, 2.5 and 5 of each decade are exported. */
    private static final Set<Long> EXPORTED_DIGITS = Set.of(1L, 25L, 5L);

    private PrometheusText() {
    }

    /**
     * Returns the exposition text, which ends with a line feed.
     *
     * @param samples the counters, sorted so that the samples of each metric are adjacent, as the format requires.
     */
    static String format(final List<CounterSample> samples, final List<HistogramSample> histograms) {
        final StringBuilder text = new StringBuilder(8192);
        EngineCounter previous = null;
        for (final CounterSample sample : samples) {
            final EngineCounter counter = sample.counter();
            final String name = counter.metricName();
            if (counter != previous) {
                text.append("# HELP ").append(name).append(' ').append(escaped(counter.help())).append('\n');
                text.append("# TYPE ").append(name).append(counter.kind() == EngineCounter.Kind.COUNTER ? " counter\n" : " gauge\n");
                previous = counter;
            }
            text.append(name).append("{node=\"").append(sample.nodeId()).append('"');
            if (sample.agent() != null) {
                text.append(",agent=\"").append(sample.agent().label()).append('"');
            }
            if (counter == EngineCounter.CLUSTER_INFO && sample.value() != 0) {
                text.append(",cluster_id=\"").append(Long.toHexString(sample.value())).append("\"} 1\n");
                continue;
            }
            text.append("} ");
            if (counter.unit() == EngineCounter.Unit.NANOSECONDS) {
                text.append(sample.value() / NANOSECONDS_PER_SECOND);
            } else {
                text.append(sample.value());
            }
            text.append('\n');
        }
        for (final HistogramSample histogram : histograms) {
            append(text, histogram, samples.isEmpty() ? 0 : samples.get(0).nodeId());
        }
        return text.toString();
    }

    private static void append(final StringBuilder text, final HistogramSample sample, final int nodeId) {
        final String name = sample.histogram().metricName();
        final String node = "{node=\"" + nodeId + '"';
        text.append("# HELP ").append(name).append(' ').append(escaped(sample.histogram().help())).append('\n');
        text.append("# TYPE ").append(name).append(" histogram\n");
        long count = 0;
        for (int bucket = 0; bucket < LatencyHistogram.BUCKETS; bucket++) {
            count += sample.count(bucket);
            final BigDecimal seconds = BigDecimal.valueOf(LatencyHistogram.upperBoundNs(bucket), 9).stripTrailingZeros();
            final boolean isLast = bucket == LatencyHistogram.BUCKETS - 1;
            if (isLast || EXPORTED_DIGITS.contains(seconds.unscaledValue().longValue())) {
                text.append(name).append("_bucket").append(node).append(",le=\"").append(isLast ? "+Inf" : seconds.toPlainString()).append("\"} ")
                    .append(count).append('\n');
            }
        }
        text.append(name).append("_sum").append(node).append("} ").append(sample.sumNs() / NANOSECONDS_PER_SECOND).append('\n');
        text.append(name).append("_count").append(node).append("} ").append(count).append('\n');
    }

    private static String escaped(final String help) {
        return help.replace("\\", "\\\\").replace("\n", "\\n");
    }
}
