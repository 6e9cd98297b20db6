package io.cairn.engine.cli.kv;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.raft.Role;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Somebody watches a cluster of real processes while its leader is killed again and again, and writers go on: every change that took effect comes
 * once and in order, and what did not take effect does not come.
 */
@Timeout(600)
@Tag("full")
class WatchKillTest {
    private static final int KILLS = Integer.getInteger("cairn.test.watch.kills", 3);
    private static final int MEMBERS = 3;
    private static final int PORTS = 10;
    private static final int WRITERS = 3;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path scratch;
    private final CairnProcess[] members = new CairnProcess[MEMBERS];
    private final String[] endpoints = new String[MEMBERS];
    private final AtomicBoolean isOver = new AtomicBoolean();
    /** All of them wait for others, which the pool that everybody shares has no threads for. */
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        isOver.set(true);
        threads.shutdownNow();
        Arrays.stream(members).filter(member -> member != null).forEach(CairnProcess::close);
    }

    @Test
    void shouldShowEveryChangeOnceAndInOrderWhileLeadersAreKilled() throws IOException, InterruptedException {
        choosePorts();
        for (int id = 0; id < MEMBERS; id++) {
            start(id);
        }
        for (final CairnProcess member : members) {
            awaitReady(member);
        }
        try (CairnClient client = connect(); CairnClient watching = connect(); KeyValueStore store = client.keyValueStore()) {
            store.put("first".getBytes(UTF_8), "0".getBytes(UTF_8));
            final List<KeyValueChange> seen = new ArrayList<>();
            final CompletableFuture<Void> watcher = CompletableFuture.runAsync(() -> watch(watching, seen), threads);
            final List<CompletableFuture<Long>> writers = IntStream.range(0, WRITERS)
                .mapToObj(writer -> CompletableFuture.supplyAsync(() -> write(client, writer), threads)).toList();
            for (int kill = 0; kill < KILLS; kill++) {
                final int leader = leader(client);
                members[leader].kill();
                members[leader].await();
                members[leader].close();
                // Somebody else leads before it comes back, so that it finds what it lacks, and what it must give up.
                store.increment("kills".getBytes(UTF_8), 1);
                start(leader);
                awaitReady(members[leader]);
            }
            isOver.set(true);
            final List<Long> written = writers.stream().map(CompletableFuture::join).toList();
            store.put("last".getBytes(UTF_8), "1".getBytes(UTF_8));
            watcher.join();
            check(seen, written, store);
        }
    }

    private void check(final List<KeyValueChange> seen, final List<Long> written, final KeyValueStore store) {
        final Map<String, String> state = new HashMap<>();
        final long[] counts = new long[WRITERS];
        long lastIndex = 0;
        for (final KeyValueChange change : seen) {
            assertTrue(change.index() > lastIndex, () -> "entry " + change.index() + " came again, or late");
            lastIndex = change.index();
            final String key = new String(change.key(), UTF_8);
            if (change.kind() == KeyValueChange.Kind.INCREMENT) {
                state.merge(key, Long.toString(change.number()), (was, more) -> Long.toString(Long.parseLong(was) + Long.parseLong(more)));
            } else {
                final String value = new String(change.value(), UTF_8);
                assertTrue(!value.equals("in vain"), () -> "entry " + change.index() + " changed nothing");
                state.put(key, value);
                if (key.startsWith("writer-")) {
                    final int writer = Integer.parseInt(key.substring("writer-".length()));
                    assertEquals(++counts[writer], Long.parseLong(value), () -> "of writer " + writer + " at entry " + change.index());
                }
            }
        }
        for (int writer = 0; writer < WRITERS; writer++) {
            assertEquals(written.get(writer), counts[writer], "changes of writer " + writer);
            assertTrue(counts[writer] > KILLS, "writer " + writer + " wrote " + counts[writer] + " times");
        }
        final Map<String, String> found = store.scan(KeyRange.all()).stream()
            .collect(Collectors.toMap(row -> new String(row.key(), UTF_8), row -> new String(row.value(), UTF_8)));
        assertEquals(found, state);
    }

    /** @return how many values, each of them acknowledged. */
    private long write(final CairnClient client, final int writer) {
        final byte[] key = ("writer-" + writer).getBytes(UTF_8);
        long count = 0;
        try (KeyValueStore store = client.keyValueStore()) {
            while (!isOver.get()) {
                store.put(key, Long.toString(++count).getBytes(UTF_8));
                store.compareAndSet(key, "never".getBytes(UTF_8), "in vain".getBytes(UTF_8));
                store.increment("sum".getBytes(UTF_8), count);
                LockSupport.parkNanos(200_000);
            }
        }
        return count;
    }

    private static void watch(final CairnClient client, final List<KeyValueChange> seen) {
        final KeyValueChanges changes = new KeyValueChanges(seen::add);
        try (ChangeStream stream = client.subscribe(1)) {
            while (seen.isEmpty() || !"last".equals(new String(seen.get(seen.size() - 1).key(), UTF_8))) {
                final int passed = stream.poll(changes, 100);
                assertTrue(passed >= 0, () -> "the stream ended with " + passed);
                if (passed == 0) {
                    LockSupport.parkNanos(100_000);
                }
            }
        }
    }

    private CairnClient connect() {
        return CairnClient.connect(new CairnClientContext().cluster(String.join(",", endpoints)).timeout(PATIENCE));
    }

    private int leader(final CairnClient client) {
        final long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < PATIENCE.toNanos()) {
            for (int id = 0; id < MEMBERS; id++) {
                try {
                    if (client.administer(
                        endpoints[id], AdminRequest.withOperation(AdminRequest.STATUS), Duration.ofSeconds(1)).join().status().role() ==
                        Role.LEADER) {
                        return id;
                    }
                } catch (final CompletionException ex) {
                    // It is starting, say: another one is asked, and this one again.
                }
            }
        }
        throw new IllegalStateException("nobody leads");
    }

    private void start(final int id) throws IOException {
        members[id] = CairnProcess.start(scratch, Map.of(),
            "node", "--id", Integer.toString(id), "--members",
            IntStream.range(0, MEMBERS).mapToObj(member -> member + "=" + endpoints[member]).collect(Collectors.joining(",")),
            "--data-dir", scratch.resolve("member-" + id).toString(), "--profile", "small", "--bootstrap",
            "--set", "wal.segment.size=1m", "--set", "wal.record.max=64k", "--set", "cluster.log.term=1m");
    }

    private static void awaitReady(final CairnProcess member) throws IOException {
        final String line = member.readLine();
        assertTrue(line != null && line.startsWith("READY "), () -> line + " / " + errors(member));
    }

    private static String errors(final CairnProcess member) {
        try {
            return member.errors();
        } catch (final IOException ex) {
            return ex.toString();
        }
    }

    private void choosePorts() {
        final int port = Members.freePorts(PORTS * MEMBERS);
        Arrays.setAll(endpoints, id -> "127.0.0.1:" + (port + PORTS * id));
    }
}
