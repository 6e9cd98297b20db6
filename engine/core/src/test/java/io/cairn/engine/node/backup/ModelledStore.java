package io.cairn.engine.node.backup;

import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.fixture.MemoryNetwork;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ScanCursor;
import io.cairn.fsm.ScanRange;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A single node or a cluster of three on a simulated disk and a virtual clock, with a model of the rows that it has after each entry. */
final class ModelledStore {
    static final Path ROOT = Path.of("/source");

    private static final int STEPS_MAX = 200_000;
    private static final int KEYS = 30;
    private static final EffectiveConfiguration REPLAY_SETTINGS =
        EffectiveConfiguration.builder().profile("small").set("state.cache.size", "4m").conclude();

    /** The rows by log index. A row maps its key to the hash of its value. */
    final NavigableMap<Long, Map<Long, Integer>> timeline = new TreeMap<>(Map.of(0L, Map.of()));
    /** True if {@code wal.dir} and {@code snapshot.dir} are set. */
    final boolean isSpread;
    final boolean isCluster;
    SimulatedStorageIo disk;
    long timeMs = 1_700_000_000_000L;

    private final Random random;
    private final Map<String, String> settings = new TreeMap<>();
    private StorageEngine[] members;
    private MemoryNetwork network;
    private long looks;

    ModelledStore(final Random random) {
        this.random = random;
        disk = new SimulatedStorageIo(random.nextLong()).seedIds(random.nextLong());
        isSpread = random.nextBoolean();
        isCluster = random.nextInt(3) == 0;
        members = new StorageEngine[isCluster ? 3 : 1];
        settings.put("snapshot.incremental", String.valueOf(random.nextInt(3) > 0));
        settings.put("snapshot.chain.max", String.valueOf(3 + random.nextInt(5)));
        settings.put("log.trailing.entries", random.nextBoolean() ? "0" : "1000000");
    }

    Path directory(final int id) {
        return ROOT.resolve("data-" + id);
    }

    Path wal(final int id) {
        return isSpread ? ROOT.resolve("wal-" + id) : directory(id).resolve("wal");
    }

    Path snapshots(final int id) {
        return isSpread ? ROOT.resolve("snapshots-" + id) : directory(id).resolve("snapshots");
    }

    /** Returns the settings of a store that has all its files in one directory. */
    EngineContext context(final StorageIo io, final Path dir) {
        final EngineContext context = BackupRig.tinyContext(io, dir).clocks(() -> timeMs, () -> timeMs * 1_000_000L + looks++ * 100);
        settings.forEach(context::set);
        return context;
    }

    EngineContext context(final int id) {
        final EngineContext context = context(disk, directory(id));
        return isSpread ? context.set("wal.dir", wal(id).toString()).set("snapshot.dir", snapshots(id).toString()) : context;
    }

    void start() {
        timeMs += 10;
        network = new MemoryNetwork(members.length, true);
        IntStream.range(0, members.length).forEach(this::start);
        leader();
    }

    private void start(final int id) {
        final ClusterContext cluster =
            new ClusterContext().memberId(id).bootstrap(true).transport(clusterId -> network.join(id, clusterId), random.nextLong());
        IntStream.range(0, members.length).forEach(member -> cluster.member(member, "127.0.0.1:" + (20_000 + 10 * member)));
        members[id] = StorageEngine.launch(isCluster ? context(id).cluster(cluster) : context(id));
    }

    void stop() {
        IntStream.range(0, members.length).forEach(this::stop);
    }

    private void stop(final int id) {
        network.leave(id);
        CloseHelper.close(members[id]);
        members[id] = null;
    }

    int size() {
        return members.length;
    }

    /** Sets the number of members of the stopped store. */
    void resize(final int size) {
        members = new StorageEngine[size];
    }

    /** Stops the leader, writes through its successor, and starts it again. */
    void failOver() {
        final int old = leader();
        stop(old);
        write();
        start(old);
    }

    StorageEngine member(final int id) {
        return members[id];
    }

    /** Returns the leader, once every running member has applied all that it has logged. */
    int leader() {
        final IntPredicate leads = id -> members[id] != null && members[id].isLeader() &&
            Stream.of(members).allMatch(member -> member == null || member.appliedIndex() == members[id].appendedIndex());
        await(() -> IntStream.range(0, members.length).anyMatch(leads));
        return IntStream.range(0, members.length).filter(leads).findFirst().orElseThrow();
    }

    void step() {
        timeMs++;
        Stream.of(members).filter(Objects::nonNull).forEach(StorageEngine::doWork);
    }

    void await(final BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            assertTrue(steps < STEPS_MAX, "the store makes no progress");
            step();
        }
    }

    /** Lets time pass at once, and gives a cluster the time to settle afterwards. */
    void sleep(final long durationMs) {
        timeMs += durationMs;
        final long settledMs = timeMs + (isCluster ? 50 : 1);
        await(() -> timeMs >= settledMs);
        leader();
    }

    /** Puts or deletes a few rows. */
    void write() {
        try (AsyncKeyValue client = members[leader()].newClient()) {
            for (int count = 1 + random.nextInt(12); count > 0; count--) {
                final long number = random.nextInt(KEYS);
                final byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(number).array();
                final byte[] value = new byte[random.nextInt(random.nextBoolean() ? 100 : 6_000)];
                random.nextBytes(value);
                final Map<Long, Integer> rows = new HashMap<>(rows());
                final boolean isDelete = random.nextInt(5) == 0;
                rows.compute(number, (same, old) -> isDelete ? null : Arrays.hashCode(value));
                assertTrue(client.write(isDelete ? new WriteBatch().delete(key) : new WriteBatch().put(key, value)) >= 0);
                await(() -> client.poll((id, status, index, body, offset, length) -> {
                    assertEquals(ReplyStatus.OK, status);
                    timeline.put(index, rows);
                }, 1) > 0);
            }
        }
    }

    Map<Long, Integer> rows() {
        return timeline.lastEntry().getValue();
    }

    /** Reads all rows of a view, and closes it. */
    static Map<Long, Integer> rowsOf(final ReadView view) {
        final Map<Long, Integer> rows = new HashMap<>();
        try (view) {
            for (final ScanCursor cursor = view.scan(AsyncKeyValue.DEFAULT_TABLE, new ScanRange()); cursor.next(); ) {
                final byte[] value = new byte[cursor.valueLength()];
                cursor.copyValue(new UnsafeBuffer(value), 0, value.length);
                rows.put(cursor.key().getLong(0, ByteOrder.BIG_ENDIAN), Arrays.hashCode(value));
            }
        }
        return rows;
    }

    /** Returns the rows at the end of a stopped store or a backup. */
    static Map<Long, Integer> rowsIn(final StorageIo io, final Path dir) {
        try (LogReplay replay = LogReplay.open(replayContext(io, dir).from(LogReplayContext.FROM_LATEST))) {
            while (replay.next()) {
                continue;
            }
            return rowsOf(replay.readView(0));
        }
    }

    static LogReplayContext replayContext(final StorageIo io, final Path dir) {
        return new LogReplayContext().storageIo(io).dataDirectory(dir).configuration(REPLAY_SETTINGS);
    }
}
