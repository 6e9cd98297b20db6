package io.cairn.engine.micrometer;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.NodeStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Binds an engine's counters to a Micrometer registry. Meters use the Prometheus names, with dots instead of underscores and without {@code _total}.
 * Each latency histogram becomes a timer with a count and a total time.
 *
 * <p>Binding replaces the meters that have the same names and tags, such as those of an engine that was closed. Thread-safe.
 */
public final class CairnMetrics implements MeterBinder, AutoCloseable {
    /** How long a copy of the counters is cached, so that all meters of one scrape share it. */
    private static final long STATUS_CACHE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final double NS_PER_SECOND = 1e9;

    private final StorageEngine engine;
    private final Tags tags;
    private final Queue<Binding> bindings = new ConcurrentLinkedQueue<>();
    private NodeStatus status;
    private long readNs;

    private record Binding(MeterRegistry registry, Meter meter) {
    }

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
        if (status == null || System.nanoTime() - readNs > STATUS_CACHE_NS) {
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
        final Set<Meter> earlier = metersOf(registry);
        for (int i = 0; i < first.counters().size(); i++) {
            // Skip the cluster id, because a gauge's double cannot hold 64 bits exactly.
            if (first.counters().get(i).counter() != EngineCounter.CLUSTER_INFO) {
                bind(registry, earlier, counter(first.counters().get(i), i));
            }
        }
        for (int i = 0; i < first.histograms().size(); i++) {
            final int at = i;
            bind(registry, earlier, FunctionTimer.builder(
                    toDottedName(first.histograms().get(at).histogram().metricName(), "_seconds"), engine,
                    unused -> status().histograms().get(at).count(), unused -> status().histograms().get(at).sumNs(), TimeUnit.NANOSECONDS)
                .tags(tags)::register);
        }
    }

    /** Returns a set by identity, because meters are equal if their ids are. */
    private static Set<Meter> metersOf(final MeterRegistry registry) {
        final Set<Meter> meters = Collections.newSetFromMap(new IdentityHashMap<>());
        meters.addAll(registry.getMeters());
        return meters;
    }

    /** A registry answers a known id with the existing meter, which would go on reading its own engine. */
    private void bind(final MeterRegistry registry, final Set<Meter> earlier, final Function<MeterRegistry, Meter> registration) {
        Meter meter = registration.apply(registry);
        if (earlier.contains(meter)) {
            registry.remove(meter);
            meter = registration.apply(registry);
        }
        bindings.add(new Binding(registry, meter));
    }

    /** Removes this binder's meters from their registries, except those that another binder has replaced. The engine stays open. */
    @Override
    public void close() {
        final Map<MeterRegistry, Set<Meter>> current = new IdentityHashMap<>();
        for (Binding binding = bindings.poll(); binding != null; binding = bindings.poll()) {
            if (current.computeIfAbsent(binding.registry(), CairnMetrics::metersOf).contains(binding.meter())) {
                binding.registry().remove(binding.meter());
            }
        }
    }

    private Function<MeterRegistry, Meter> counter(final CounterSample sample, final int at) {
        final EngineCounter counter = sample.counter();
        final String name = toDottedName(counter.metricName(), "_total");
        final Tags all = sample.agent() == null ? tags : tags.and("agent", sample.agent().label());
        final double divisor = counter.unit() == EngineCounter.Unit.NANOSECONDS ? NS_PER_SECOND : 1;
        final ToDoubleFunction<StorageEngine> value = unused -> status().counters().get(at).value() / divisor;
        // The name ends with the unit, so Prometheus' naming convention does not append it again.
        final String unit = switch (counter.unit()) {
            case NONE -> null;
            case BYTES -> "bytes";
            case NANOSECONDS -> "seconds";
        };
        if (counter.kind() == EngineCounter.Kind.COUNTER) {
            return FunctionCounter.builder(name, engine, value).description(counter.help()).baseUnit(unit).tags(all)::register;
        }
        return Gauge.builder(name, engine, value).description(counter.help()).baseUnit(unit).tags(all)::register;
    }

    private static String toDottedName(final String name, final String suffix) {
        return (name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : name).replace('_', '.');
    }
}
