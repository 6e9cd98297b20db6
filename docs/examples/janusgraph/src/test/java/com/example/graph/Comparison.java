package com.example.graph;

import org.apache.commons.io.FileUtils;
import org.apache.tinkerpop.gremlin.structure.Vertex;
import org.janusgraph.core.JanusGraph;
import org.janusgraph.core.JanusGraphFactory;
import org.janusgraph.core.schema.JanusGraphManagement;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.ToLongFunction;

/** Times a load and a traversal on Cairn and on BerkeleyJE, in turns, after a round that only warms up. Both fsync every commit. */
public final class Comparison {
    private static final int EDGES_PER_VERTEX = 5;
    private static final int VERTICES_PER_COMMIT = 1_000;
    private static final int VERTICES_PER_START = 4;

    /** For each vertex, the numbers of those that it knows. None is higher than its own. */
    private final int[][] known;

    private record Times(long loadNs, long traversalNs) {
    }

    private Comparison(final int vertices) {
        final SplittableRandom random = new SplittableRandom(1);
        known = new int[vertices][];
        for (int number = 0; number < vertices; number++) {
            known[number] = random.ints(EDGES_PER_VERTEX, 0, number + 1).toArray();
        }
    }

    /** Takes a directory for temporary stores, the number of vertices and the number of rounds. */
    public static void main(final String[] args) throws IOException {
        final Comparison comparison = new Comparison(Integer.parseInt(args[1]));
        final List<Times> cairn = new ArrayList<>();
        final List<Times> berkeley = new ArrayList<>();
        for (int round = 0; round <= Integer.parseInt(args[2]); round++) {
            cairn.add(comparison.run(Backends.CAIRN, Path.of(args[0])));
            berkeley.add(comparison.run(Backends.BERKELEY, Path.of(args[0])));
        }
        System.out.printf(Locale.ROOT, "| %,d vertices | Cairn | BerkeleyJE |%n|---|---|---|%n", comparison.known.length);
        System.out.println("| load, s | " + median(cairn, Times::loadNs) + " | " + median(berkeley, Times::loadNs) + " |");
        System.out.println("| traversal, s | " + median(cairn, Times::traversalNs) + " | " + median(berkeley, Times::traversalNs) + " |");
    }

    private static String median(final List<Times> rounds, final ToLongFunction<Times> timeNs) {
        final double[] seconds = rounds.stream().skip(1).mapToLong(timeNs).mapToDouble(ns -> ns / 1e9).sorted().toArray();
        return String.format(Locale.ROOT, "%.2f (%.2f-%.2f)", seconds[seconds.length / 2], seconds[0], seconds[seconds.length - 1]);
    }

    private Times run(final String backend, final Path parent) throws IOException {
        final Path directory = Files.createTempDirectory(parent, "graph");
        final JanusGraphFactory.Builder settings = JanusGraphFactory.build()
            .set("storage.backend", backend)
            .set("storage.directory", directory.toString())
            // JanusGraph sleeps for each block of ids, which would hide the backend's time.
            .set("ids.block-size", 1_000_000)
            .set("ids.authority.wait-time", 20)
            .set("cluster.max-partitions", 2);
        try (JanusGraph graph = settings.open()) {
            defineSchema(graph);
            System.gc();
            final long startNs = System.nanoTime();
            load(graph);
            final long loadedNs = System.nanoTime();
            traverse(graph);
            return new Times(loadedNs - startNs, System.nanoTime() - loadedNs);
        } finally {
            FileUtils.deleteDirectory(directory.toFile());
        }
    }

    private static void defineSchema(final JanusGraph graph) {
        final JanusGraphManagement schema = graph.openManagement();
        schema.buildIndex("byNumber", Vertex.class).addKey(schema.makePropertyKey("number").dataType(Integer.class).make()).buildCompositeIndex();
        schema.makePropertyKey("name").dataType(String.class).make();
        schema.makeEdgeLabel("knows").make();
        schema.commit();
    }

    private void load(final JanusGraph graph) {
        final Object[] ids = new Object[known.length];
        for (int number = 0; number < known.length; number++) {
            final Vertex vertex = graph.addVertex("number", number, "name", "person " + number);
            ids[number] = vertex.id();
            for (final int other : known[number]) {
                vertex.addEdge("knows", graph.vertices(ids[other]).next());
            }
            if ((number + 1) % VERTICES_PER_COMMIT == 0) {
                graph.tx().commit();
            }
        }
        graph.tx().commit();
    }

    /** Each start has a transaction of its own, whose cache is empty. */
    private void traverse(final JanusGraph graph) {
        for (int start = 0; start < known.length; start += VERTICES_PER_START) {
            final long sum = graph.traversal().V().has("number", start).out("knows").out("knows").values("number").sum().next().longValue();
            graph.tx().rollback();
            if (sum != expectedSum(start)) {
                throw new IllegalStateException("two steps from vertex " + start + ", the sum is " + sum + " instead of " + expectedSum(start));
            }
        }
    }

    private long expectedSum(final int start) {
        long sum = 0;
        for (final int first : known[start]) {
            for (final int second : known[first]) {
                sum += second;
            }
        }
        return sum;
    }
}
