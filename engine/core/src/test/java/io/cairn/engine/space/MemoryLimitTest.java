package io.cairn.engine.space;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Applies a commit that changes 1 GiB of pages in a real cgroup of the size that the manual advises, which is less than half of that. Each step is a
 * process of its own. Needs the right to create a cgroup with the memory controller, of version 1 or 2.
 */
@Tag("soak")
@Timeout(900)
final class MemoryLimitTest {
    /** The cache, the heap and 256 MiB. A member gets another 64 MiB for its files in {@code /dev/shm}. */
    private static final String LIMIT = "416m";
    private static final String MEMBER_LIMIT = "480m";
    private static final String CGROUPS = "/sys/fs/cgroup";
    private static final int LEAVES = 16_384;
    private static final int ROWS_PER_LEAF = 3;
    /** Three such rows fill a leaf, so one more splits it. */
    private static final int VALUE_BYTES = 10_891;
    private static final int NEW_VALUE_BYTES = 600;
    private static final int KILLED = 9;

    private enum Step {
        COMMIT_AND_DIE, OPEN_READ_ONLY, RESTART_AND_COMMIT, RESTORE, FOLLOW_AND_DIE, FOLLOW
    }

    private static final class Spills implements SimulationHooks {
        private final boolean isFatal;
        private volatile boolean hasBegun;

        Spills(final boolean isFatal) {
            this.isFatal = isFatal;
        }

        @Override
        public void onSpillBegun() {
            hasBegun = true;
            if (isFatal) {
                Runtime.getRuntime().halt(KILLED);
            }
        }
    }

    @TempDir
    private Path dir;
    private Path group;
    private Path limitFile;
    private Process process;
    private int port;

    @BeforeEach
    void createGroup() throws IOException {
        final Path memberships = Path.of("/proc/self/cgroup");
        assumeTrue(Files.exists(memberships));
        final List<String[]> lines = Files.readAllLines(memberships).stream().map(line -> line.split(":", 3)).toList();
        final String[] version1 = lines.stream().filter(parts -> "memory".equals(parts[1])).findFirst().orElse(null);
        final Path parent = version1 != null ? Path.of(CGROUPS + "/memory", version1[2]) : parentOfVersion2(lines.get(lines.size() - 1)[2]);
        assumeTrue(parent != null && Files.isWritable(parent), "no cgroup with a memory limit can be created");
        group = Files.createDirectory(parent.resolve("cairn-test-" + ProcessHandle.current().pid()));
        limitFile = group.resolve(version1 != null ? "memory.limit_in_bytes" : "memory.max");

        final Path swapLimit = group.resolve("memory.swap.max");
        if (Files.exists(swapLimit)) {
            Files.writeString(swapLimit, "0");
        } else {
            assumeTrue(Files.readAllLines(Path.of("/proc/swaps")).size() == 1, "swap would hide a lack of memory");
        }
    }

    /** Returns the nearest cgroup whose children have the memory controller, or null. Apart from the root, that is never one with processes. */
    private static Path parentOfVersion2(final String own) throws IOException {
        for (Path candidate = Path.of(CGROUPS, own); candidate.startsWith(CGROUPS); candidate = candidate.getParent()) {
            final Path controllers = candidate.resolve("cgroup.subtree_control");
            if (Files.exists(controllers) && Files.readString(controllers).contains("memory")) {
                return candidate;
            }
        }
        return null;
    }

    @AfterEach
    void deleteGroup() throws IOException, InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
        if (group != null) {
            Files.delete(group);
        }
    }

    @Test
    void shouldKeepTheCommitWholeThroughAKillARestartAndARestore() throws IOException, InterruptedException {
        Files.writeString(limitFile, LIMIT);
        try (Cairn store = Cairn.open(context(dir.resolve("data")))) {
            load(store);
        }
        start(Step.COMMIT_AND_DIE);
        awaitExit(KILLED);
        new Backup(dir.resolve("backup")).includeLog(true).take(dir.resolve("data"));
        for (final Step step : new Step[] {Step.OPEN_READ_ONLY, Step.RESTART_AND_COMMIT, Step.RESTORE}) {
            start(step);
            awaitExit(0);
        }
    }

    /** There are two members, so every commit needs the follower. */
    @Test
    void shouldApplyTheCommitOnAFollowerThatIsKilledInTheMiddle() throws IOException, InterruptedException {
        Files.writeString(limitFile, MEMBER_LIMIT);
        port = Members.freePorts(20);
        start(Step.FOLLOW_AND_DIE);
        try (StorageEngine leader = StorageEngine.launch(member(dir, port, 0).set("state.cache.size", "1500m"))) {
            lead(leader);
            Members.await(() -> leader.isLeader() && EngineInternals.positions(leader).stateFeatureLevel.get() == FeatureLevel.CURRENT);
            load(leader.keyValueStore());
            final long index = commit(leader.keyValueStore(), 1);
            awaitExit(KILLED);

            Files.writeString(dir.resolve("index"), Long.toString(index));
            start(Step.FOLLOW);
            awaitExit(0);
        }
    }

    private void lead(final StorageEngine first) {
        Members.await(() -> first.appliedIndex() > 0);
        if (!first.isLeader()) {
            final String other = "127.0.0.1:" + (port + 10);
            try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(other))) {
                client.administer(other, AdminRequest.transfer(0), Duration.ofSeconds(60)).join();
            }
        }
    }

    private void start(final Step step) throws IOException {
        process = new ProcessBuilder("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", group.resolve("cgroup.procs").toString(),
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
            "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
            MemoryLimitTest.class.getName(), dir.toString(), step.name(), Integer.toString(port))
            .redirectErrorStream(true).redirectOutput(dir.resolve("output").toFile()).start();
    }

    private void awaitExit(final int code) throws IOException, InterruptedException {
        assertEquals(code, process.waitFor(), Files.readString(dir.resolve("output")));
    }

    public static void main(final String[] args) throws IOException {
        final Path dir = Path.of(args[0]);
        final Step step = Step.valueOf(args[1]);
        final Spills spills = new Spills(step == Step.COMMIT_AND_DIE || step == Step.FOLLOW_AND_DIE);
        final EngineContext context = EngineAccess.withHooks(context(dir.resolve("data")), spills);
        switch (step) {
            case COMMIT_AND_DIE -> commit(Cairn.open(context), 1);
            case OPEN_READ_ONLY -> {
                final EngineException failure = assertThrows(EngineException.class, () -> Cairn.openReadOnly(context));
                assertTrue(failure.getMessage().contains("raise state.cache.size"), failure.getMessage());
            }
            case RESTART_AND_COMMIT -> {
                try (Cairn store = Cairn.open(context)) {
                    verify(store, 1);
                    assertSplit(store.engine());
                    commit(store, 2);
                    verify(store, 2);
                }
            }
            case RESTORE -> {
                // The limit leaves no room for the backup's log, so the restore applies it.
                new Backup(dir.resolve("backup")).restore(EngineAccess.withHooks(context(dir.resolve("restored")), spills).set("disk.max", "36m"));
                assertTrue(spills.hasBegun, "the restore has applied the commit");
                try (Cairn store = Cairn.open(context(dir.resolve("restored")))) {
                    verify(store, 1);
                }
            }
            default -> follow(dir, EngineAccess.withHooks(member(dir, Integer.parseInt(args[2]), 1), spills));
        }
        System.exit(0);
    }

    private static void follow(final Path dir, final EngineContext context) throws IOException {
        final Path file = dir.resolve("index");
        final long index = Files.exists(file) ? Long.parseLong(Files.readString(file)) : Long.MAX_VALUE;
        try (StorageEngine follower = StorageEngine.launch(context)) {
            while (follower.appliedIndex() < index && follower.failure() == null) {
                LockSupport.parkNanos(10_000_000);
            }
            verify(follower.keyValueStore(), 1);
            assertSplit(follower);
        }
    }

    private static void assertSplit(final StorageEngine engine) {
        final int pages = EngineAccess.tables(engine).arena().livePages();
        assertTrue(pages >= 2 * LEAVES, "the commit has changed only " + pages + " pages");
    }

    private static EngineContext context(final Path data) {
        return new EngineContext().dataDirectory(data).set("state.cache.size", "32m").set("state.page.size", "32k").set("state.memory.max", "4g")
            .set("wal.record.max", "11m");
    }

    /** The first member nearly always campaigns first. */
    private static EngineContext member(final Path dir, final int port, final int id) {
        final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(true);
        IntStream.range(0, 2).forEach(member -> cluster.member(member, "127.0.0.1:" + (port + 10 * member)));
        return context(dir.resolve("member-" + id)).set("wal.record.max", "1500k").cluster(cluster)
            .set("cluster.election.timeout.min", "5s").set("cluster.election.timeout.max", id == 0 ? "6s" : "120s");
    }

    private static void load(final KeyValueStore store) {
        final WriteBatch batch = new WriteBatch();
        for (int row = 0; row < LEAVES * ROWS_PER_LEAF; row++) {
            if (batch.put(VolumeRig.key(2 * row), new byte[VALUE_BYTES]).operations() == 64) {
                store.write(batch);
                batch.clear();
            }
        }
    }

    /** Puts a row into each leaf, and returns the index. A single node's record is long, so that a restore has no room for it. */
    private static long commit(final KeyValueStore store, final int version) {
        final byte[] value = new byte[store instanceof Cairn ? NEW_VALUE_BYTES : 50];
        value[0] = (byte)version;
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, LEAVES).forEach(leaf -> batch.put(VolumeRig.key(2 * ROWS_PER_LEAF * leaf + 1), value));
        return store.write(batch).index();
    }

    private static void verify(final KeyValueStore store, final int version) {
        for (int leaf = 0; leaf < LEAVES; leaf++) {
            assertEquals(version, store.get(VolumeRig.key(2 * ROWS_PER_LEAF * leaf + 1))[0], "leaf " + leaf);
            assertEquals(VALUE_BYTES, store.get(VolumeRig.key(2 * ROWS_PER_LEAF * leaf + 4)).length, "leaf " + leaf);
        }
    }
}
