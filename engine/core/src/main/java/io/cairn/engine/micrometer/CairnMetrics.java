package io.cairn.engine.micrometer;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.NodeStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;

import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/**
 * Binds an engine's counters to a Micrometer registry. Meters use the Prometheus names, with dots instead of underscores and without {@code _total}.
 * Each latency histogram becomes a timer with a count and a total time. Thread-safe.
 */
public final class CairnMetrics implements MeterBinder {
    /** How long a copy of the counters is cached, so that all meters of one scrape share it. */
    private static final long STATUS_KEPT_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final double NS_PER_SECOND = 1e9;

    private final StorageEngine engine;
    private final Tags tags;
    private NodeStatus status;
    private long readNs;

    /** Creates a binder without tags, for a registry that has only one engine. */
    public CairnMetrics(final StorageEngine engine) {
        this(engine, Tags.empty());
    }

    /** Creates a binder whose tags distinguish this engine from others in the registry. */
    public CairnMetrics(final StorageEngine engine, final Iterable<Tag> tags) {
        this.engine = engine;
        this.tags = Tags.of(tags);
    }

    private synchronized NodeStatus status() {
        if (status == null || System.nanoTime() - readNs > STATUS_KEPT_NS) {
            status = engine.status();
            readNs = System.nanoTime();
        }
        return status;
    }

    /**
     * Registers the meters. Micrometer holds only a weak reference to a meter's source, so the source is the engine, which is reachable while it
     * runs.
     */
    @Override
    public void bindTo(final MeterRegistry registry) {
        final NodeStatus first = status();
        for (int i = 0; i < first.counters().size(); i++) {
            // Skip the cluster id, because a gauge's double cannot hold 64 bits exactly.
            if (first.counters().get(i).counter() != EngineCounter.CLUSTER_INFO) {
                bindCounter(registry, first.counters().get(i), i);
            }
        }
        for (int i = 0; i < first.histograms().size(); i++) {
            final int at = i;
            FunctionTimer.builder(
                    dotted(first.histograms().get(at).histogram().metricName(), "_seconds"), engine,
                    unused -> status().histograms().get(at).count(), unused -> status().histograms().get(at).sumNs(), TimeUnit.NANOSECONDS)
                .tags(tags).register(registry);
        }
    }

    private void bindCounter(final MeterRegistry registry, final CounterSample sample, final int at) {
        final EngineCounter counter = sample.counter();
        final String name = dotted(counter.metricName(), "_total");
        final Tags all = sample.agent() == null ? tags : tags.and("agent", sample.agent().label());
        final double divisor = counter.unit() == EngineCounter.Unit.NANOSECONDS ? NS_PER_SECOND : 1;
        final ToDoubleFunction<StorageEngine> value = unused -> status().counters().get(at).value() / divisor;
        if (counter.kind() == EngineCounter.Kind.COUNTER) {
            FunctionCounter.builder(name, engine, value).description(counter.help()).tags(all).register(registry);
        } else {
            Gauge.builder(name, engine, value).description(counter.help()).tags(all).register(registry);
        }
    }

    private static String dotted(final String name, final String suffix) {
        return (name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : name).replace('_', '.');
    }
}
