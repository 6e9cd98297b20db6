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
 * Binds the counters of an engine to a registry, under the names of its Prometheus endpoint with dots for underscores and without {@code _total}.
 * Each latency histogram becomes a timer with a count and a total time. Any thread.
 */
public final class CairnMetrics implements MeterBinder {
    /** One scrape reads every meter, and shares one copy of the counters. */
    private static final long STATUS_KEPT_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final double NS_PER_SECOND = 1e9;

    private final StorageEngine engine;
    private final Tags tags;
    private NodeStatus status;
    private long readNs;

    /** For the only engine of a registry. */
    public CairnMetrics(final StorageEngine engine) {
        this(engine, Tags.empty());
    }

    /** @param tags that tell this engine from others in the same registry. */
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

    /** A meter refers weakly to the object that it is built on, so that is the engine, which lives while it runs. */
    @Override
    public void bindTo(final MeterRegistry registry) {
        final NodeStatus first = status();
        for (int i = 0; i < first.counters().size(); i++) {
            // The cluster's id has more bits than a gauge.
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
