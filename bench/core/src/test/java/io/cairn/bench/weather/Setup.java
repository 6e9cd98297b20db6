package io.cairn.bench.weather;

import io.cairn.bench.cluster.Relay;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** What a trial deploys, and where. A {@link Fault} changes it before the store starts. Owned by the trial's main thread. */
final class Setup {
    /** The subdirectory that is every JVM's {@code java.io.tmpdir}. */
    static final String TEMPORARY = "tmp";

    final Topology topology;
    final Build build;
    final Build today;
    final Path directory;
    final Path logs;
    /** The parent of each node's data directory. */
    final List<Path> volumes = new ArrayList<>();
    final Map<String, String> settings = new TreeMap<>();
    /** What carries the members' traffic, or null if they talk directly. */
    Relay relay;
    /** For each member, the words before its command. */
    IntFunction<List<String>> launcher = id -> List.of();
    /** The members' JVM flag that selects the compilers, or nothing for the default ones. */
    String compilers = "-XX:TieredStopAtLevel=1";

    Setup(final Topology topology, final Build build, final Build today, final Path directory, final Path logs) {
        this.topology = topology;
        this.build = build;
        this.today = today;
        this.directory = directory;
        this.logs = logs;
        IntStream.range(0, topology == Topology.CLUSTER ? 3 : 1).forEach(id -> volumes.add(directory.resolve("volume-" + id)));
    }

    /** For conditions in which one chance election would decide the result. */
    void lengthenElectionTimeout() {
        if (topology == Topology.CLUSTER) {
            settings.putAll(Map.of("cluster.election.timeout.min", "1500ms", "cluster.election.timeout.max", "2s"));
        }
    }

    IntStream ids() {
        return IntStream.range(0, volumes.size());
    }

    Path dataDirectory(final int id) {
        return volumes.get(id).resolve("data");
    }

    /** Reads a node's counter from its file. It is 0 while there is none. */
    long counter(final int id, final EngineCounter counter) {
        final Path file = dataDirectory(id).resolve("counters.dat");
        try (CountersView view = Files.exists(file) ? CountersView.open(file) : null) {
            return view == null ? 0 : view.samples().stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).sum();
        }
    }

    long highest(final EngineCounter counter) {
        return ids().mapToLong(id -> counter(id, counter)).max().orElseThrow();
    }
}
