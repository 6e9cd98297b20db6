package io.cairn.engine;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the directories that {@link ReleasedDataTest} opens. It runs on the class path of a release (docs/decisions/build.md), so it uses only
 * the public API. Each directory but {@code compacted} holds a chain of snapshots and log entries after it.
 */
final class ReleaseFixture {
    static final int KEYS = 600;
    static final int MEMBERS = 3;
    static final String LONG_VALUE = "0123456789".repeat(250);

    private ReleaseFixture() {
    }

    static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static EngineContext context(final Path directory) {
        return new EngineContext().dataDirectory(directory).profile("small").set("wal.segment.size", "64k").set("wal.record.max", "4k")
            .set("state.page.size", "4k").set("snapshot.trigger.ratio", "0").set("log.trailing.entries", "0").set("log.trailing.bytes", "0");
    }

    /** @param arguments the directory to write into. */
    public static void main(final String[] arguments) throws Exception {
        final Path root = Path.of(arguments[0]);
        try (StorageEngine engine = StorageEngine.launch(context(root.resolve("node")))) {
            fill(engine, List.of(engine), root.resolve("node"));
        }
        writeLongChain(root.resolve("chain"));
        try (StorageEngine engine = StorageEngine.launch(context(root.resolve("compacted")))) {
            fill(engine, List.of(engine), root.resolve("compacted"));
            engine.compact().get();
        }
        final List<StorageEngine> members = new ArrayList<>();
        for (int id = 0; id < MEMBERS; id++) {
            final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(true);
            for (int member = 0; member < MEMBERS; member++) {
                cluster.member(member, "127.0.0.1:" + (20_000 + 10 * member));
            }
            members.add(StorageEngine.launch(context(root.resolve("member-" + id)).cluster(cluster)
                .set("cluster.election.timeout.min", "3s").set("cluster.election.timeout.max", "5s")));
        }
        while (members.stream().noneMatch(StorageEngine::isLeader)) {
            Thread.sleep(100);
        }
        fill(members.stream().filter(StorageEngine::isLeader).findFirst().orElseThrow(), members, root.resolve("cluster"));
        members.forEach(StorageEngine::close);

        final StorageEngine killed = StorageEngine.launch(context(root.resolve("killed")));
        fill(killed, List.of(killed), root.resolve("killed"));
        Runtime.getRuntime().halt(0);
    }

    /** At the low rate, a release that merges in the background writes the last increment during a merge, on a base that the merge replaces. */
    private static void writeLongChain(final Path directory) throws Exception {
        try (StorageEngine engine = StorageEngine.launch(context(directory).set("snapshot.rate", "64k"))) {
            fill(engine, List.of(engine), directory);
            final KeyValueStore store = engine.keyValueStore();
            for (int i = 0; i < 4; i++) {
                store.put(bytes("link/" + i), bytes("chain"));
                snapshot(engine, List.of(engine));
            }
            Thread.sleep(5000);
            store.put(bytes("link/last"), bytes("log"));
            Files.writeString(Path.of(directory + ".digest"), Long.toString(engine.digest(false).value()));
        }
    }

    private static void fill(final StorageEngine leader, final List<StorageEngine> all, final Path name) throws Exception {
        // Left open, so that the state holds a session.
        final KeyValueStore store = leader.keyValueStore();
        for (int i = 0; i < KEYS; i++) {
            store.put(bytes("key/" + i), bytes(("value " + i).repeat(10)));
        }
        final KeyValueTable cities = store.createTable("cities");
        cities.put(bytes("IT"), bytes("Turin"));
        store.put(bytes("long"), bytes(LONG_VALUE));
        store.put(bytes("lease"), bytes("held"), Duration.ofDays(36_500));
        snapshot(leader, all);
        store.increment(bytes("visits"), 40);
        store.delete(bytes("key/0"));
        snapshot(leader, all);
        Files.writeString(Path.of(name + "-backup.digest"), Long.toString(leader.digest(false).value()));
        store.increment(bytes("visits"), 2);
        cities.compareAndSet(bytes("IT"), bytes("Turin"), bytes("Rome"));
        cities.compareAndSet(bytes("IT"), bytes("Turin"), bytes("Milan"));
        Files.writeString(Path.of(name + ".digest"), Long.toString(leader.digest(false).value()));
    }

    private static void snapshot(final StorageEngine leader, final List<StorageEngine> all) throws Exception {
        final long index = leader.committedIndex();
        for (final StorageEngine engine : all) {
            while (engine.appliedIndex() < index) {
                Thread.sleep(10);
            }
            engine.takeSnapshot().get();
        }
    }
}
