package io.cairn.engine.status;

import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.WordCountMachine;
import io.cairn.engine.node.events.CollectedEvents;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.raft.Proposal;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

import static io.cairn.engine.fixture.Members.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The events that a node logs. Each appears once, in order and under its member's name, and a blocked logger does not block the engine. */
@Timeout(240)
final class EventsTest {
    private static final long PATIENCE_S = 60;
    private static final String STARTING = "INFO node starting Cairn \\S+ \\(commit \\S+, feature level \\d+\\)";
    private static final String AMOUNT = "\\d+ (bytes|KiB|MiB) in \\d+[.\\d]* m?s";
    private static final String REQUESTED = " \\(0 bytes copied from older files, compression \\d+\\.\\d\\), because it was requested";

    @TempDir
    private Path dir;

    @BeforeEach
    @AfterEach
    void clear() {
        CollectedEvents.clear();
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("durability", "os");
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** As many lines as patterns, each matching its own. */
    private static void assertLines(final List<String> lines, final String... patterns) {
        assertEquals(patterns.length, lines.size(), () -> String.join("\n", lines));
        for (int i = 0; i < patterns.length; i++) {
            final String line = lines.get(i);
            assertTrue(Pattern.matches(patterns[i], line), line + "\nis not " + patterns[i]);
        }
    }

    @Test
    void shouldTellTheLifeOfASingleNode() throws Exception {
        final String data = Pattern.quote(dir.resolve("data").toString());
        final Path snapshots = dir.resolve("data").resolve("snapshots");
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            store.put(bytes("city"), bytes("Turin"));
            engine.takeSnapshot().get(PATIENCE_S, TimeUnit.SECONDS);
            store.put(bytes("city"), bytes("Rome"));
            hide(snapshots);
            assertThrows(ExecutionException.class, () -> engine.takeSnapshot().get(PATIENCE_S, TimeUnit.SECONDS));
            bringBack(snapshots);
        }
        assertLines(CollectedEvents.lines(""),
            STARTING,
            "INFO recovery created a new data directory: " + data,
            "INFO snapshot took a snapshot at entry \\d+: " + AMOUNT + REQUESTED,
            "WARN warning .*another program has deleted it.*",
            "WARN snapshot .*snapshots.*; the log is kept, and the snapshot is tried again",
            "INFO node shut down cleanly; the log ends with entry \\d+");

        CollectedEvents.clear();
        StorageEngine.launch(context()).close();
        assertLines(CollectedEvents.lines(""),
            STARTING,
            "INFO recovery restored " + data + " in [^:]*: a snapshot up to entry \\d+, entries 1 to \\d+ in the log",
            "INFO recovery applied entries \\d+ to \\d+ of the log in .*",
            "INFO node shut down cleanly; the log ends with entry \\d+");
    }

    /** Where the directory was there is a file: nothing can be written into it. */
    private static void hide(final Path directory) throws IOException {
        Files.move(directory, directory.resolveSibling("hidden"));
        Files.createFile(directory);
    }

    private static void bringBack(final Path directory) throws IOException {
        Files.delete(directory);
        Files.move(directory.resolveSibling("hidden"), directory);
    }

    @Test
    void shouldTellWhyANodeStoppedByItself() {
        final StorageEngine engine = StorageEngine.launch(
            context().stateMachine(WordCountMachine.NAME, () -> new WordCountMachine().poisonedBy("poison")));
        try (AsyncKeyValue client = engine.newClient()) {
            final UnsafeBuffer word = new UnsafeBuffer(bytes("poison"));
            client.command(word, 0, word.capacity());
            await(() -> engine.failure() != null);
        }
        engine.close();
        assertLines(CollectedEvents.lines(""),
            STARTING,
            "INFO recovery created a new data directory: .*",
            "ERROR node stopped on a fatal error; fix the cause and restart: .*poison.*");
    }

    @Test
    @Tag("full")
    void shouldWaitNeitherWithAPutNorWithTheEndForALoggerThatBlocks() throws InterruptedException {
        final CountDownLatch isBlocked = new CountDownLatch(1);
        final CountDownLatch mayGoOn = new CountDownLatch(1);
        CollectedEvents.listener(line -> {
            isBlocked.countDown();
            try {
                mayGoOn.await();
            } catch (final InterruptedException ex) {
                throw new IllegalStateException(ex);
            }
        });
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            isBlocked.await();
            for (int i = 0; i < 1000; i++) {
                store.put(bytes("key-" + i), bytes("value"));
            }
            engine.takeSnapshot().join();
        }
        assertEquals(List.of(), CollectedEvents.lines(""));
        mayGoOn.countDown();
        await(() -> CollectedEvents.lines("shut down cleanly").size() == 1);
        assertLines(CollectedEvents.lines(""),
            STARTING,
            "INFO recovery created a new data directory: .*",
            "INFO snapshot took a snapshot at entry \\d+: " + AMOUNT + REQUESTED,
            "INFO node shut down cleanly; the log ends with entry \\d+");
    }

    @Test
    void shouldTellInInvokerModeToo() {
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", "invoker"));
            KeyValueStore store = engine.keyValueStore()) {
            store.put(bytes("city"), bytes("Turin"));
            final var taken = engine.takeSnapshot();
            await(() -> engine.doWork() >= 0 && taken.isDone());
        }
        assertLines(CollectedEvents.lines(""),
            STARTING,
            "INFO recovery created a new data directory: .*",
            "INFO snapshot took a snapshot at entry \\d+: " + AMOUNT + REQUESTED,
            "INFO node shut down cleanly; the log ends with entry \\d+");
    }

    /** As in a simulation: no thread is started, so none is there to say anything. */
    @Test
    void shouldBeSilentWhereNoThreadMayBeStarted() {
        final Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", "invoker").handDriven(1))) {
            final var taken = engine.takeSnapshot();
            await(() -> engine.doWork() >= 0 && taken.isDone());
            assertEquals(List.of(), Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.getName().startsWith("cairn-")).toList());
        }
        assertEquals(List.of(), CollectedEvents.lines(""));
    }

    @Test
    @Tag("full")
    void shouldTellWhoLeadsAndWhoBelongsToAClusterUnderTheNameOfEachMember() {
        try (Members members = new Members()) {
            // Nobody is to lead but when the one before is gone, however busy the machine is.
            members.engine(context -> context.set("cluster.election.timeout.min", "2s").set("cluster.election.timeout.max", "4s"));
            members.launch(dir, true, 3);
            final int first = members.leader();
            for (int id = 0; id < 3; id++) {
                final String member = "member " + id + ": ";
                await(() -> has(member + "belongs to cluster [0-9a-f]+: voters=\\[0, 1, 2\\]"));
                final String expected = id == first ? "leads" : "follows member " + first;
                await(() -> has(member + expected + " in term \\d+.*"));
            }

            members.stop(first);
            final int second = members.leader();
            final String leader = "member " + second + ": ";
            await(() -> has(leader + "leads in term \\d+; the last leader was member " + first + " in term \\d+"));
            await(() -> has(leader + "member " + first + " at \\S+ is unreachable: .*"));
            members.launch(first);
            await(() -> has(leader + "member " + first + " is reachable again"));

            try (StorageEngine joining = launchJoining(members)) {
                final AtomicInteger verdict = new AtomicInteger(Integer.MIN_VALUE);
                final PendingChange change = new PendingChange(
                    List.of(new PendingChange.Edit(MemberChange.ADD, 3, "127.0.0.1:9")), false, (text, code) -> verdict.set(code));
                EngineAccess.control(members.engine(second)).submit(() -> EngineAccess.control(members.engine(second)).changeMembership(change));
                await(() -> verdict.get() != Integer.MIN_VALUE);
                assertEquals(Proposal.ACCEPTED, verdict.get());
                await(() -> has("member 3: belongs to cluster [0-9a-f]+: .*"));
                for (int id = 0; id < 3; id++) {
                    final String member = "member " + id + ": ";
                    await(() -> has(member + "member 3 votes now") || has(member + "member 3 at 127.0.0.1:9 was added"));
                }
                assertTrue(joining.isServing());
                assertStory(second, first);
            }
        }
        assertEquals(CollectedEvents.lines("member "), CollectedEvents.lines(""), "each names its member");
        for (int id = 0; id < 4; id++) {
            final List<String> lines = CollectedEvents.lines("member " + id + ": ");
            assertTrue(lines.get(1).startsWith("INFO recovery member " + id + ": created a new data directory"), lines::toString);
            assertTrue(lines.get(lines.size() - 1).startsWith("INFO node member " + id + ": shut down cleanly"), lines::toString);
        }
    }

    /** What the second leader saw. A change of members that is through between two looks is one event. */
    private static void assertStory(final int id, final int before) {
        final String member = "member " + id + ": ";
        assertLines(lines("election", member),
            "INFO election " + member + "follows member " + before + " in term \\d+",
            "INFO election " + member + "leads in term \\d+; the last leader was member " + before + " in term \\d+");
        final List<String> ofMembers = lines("members", member);
        assertLines(ofMembers.subList(0, 3),
            "INFO members " + member + "belongs to cluster [0-9a-f]+: voters=\\[0, 1, 2\\]",
            "WARN members " + member + "member " + before + " at \\S+ is unreachable: .*",
            "INFO members " + member + "member " + before + " is reachable again");
        final String added = "INFO members " + member + "member 3 at 127.0.0.1:9 was added";
        final List<String> rest = ofMembers.subList(3, ofMembers.size());
        assertTrue(rest.equals(List.of(added)) || rest.equals(List.of(added + " as a learner", "INFO members " + member + "member 3 votes now")),
            rest::toString);
    }

    private static List<String> lines(final String logger, final String prefix) {
        return CollectedEvents.lines(prefix).stream().filter(line -> line.split(" ")[1].equals(logger)).toList();
    }

    private static boolean has(final String pattern) {
        final Pattern compiled = Pattern.compile("[A-Z]+ [a-z]+ " + pattern);
        return CollectedEvents.lines("").stream().anyMatch(line -> compiled.matcher(line).matches());
    }

    private StorageEngine launchJoining(final Members members) {
        final ClusterContext cluster = new ClusterContext().memberId(3).bootstrap(false).sharedMemory(dir.resolve("aeron"));
        for (int id = 0; id < 3; id++) {
            cluster.member(id, members.endpoint(id));
        }
        cluster.member(3, "127.0.0.1:9");
        return StorageEngine.launch(new EngineContext()
            .dataDirectory(dir.resolve("member-3")).profile("small").set("durability", "os").cluster(cluster));
    }
}
