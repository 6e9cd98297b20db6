package io.cairn.engine.node.backup;

import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.WalException;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** One seed of {@link CheckpointModelTest}: hand-driven single nodes that share a simulated disk and a virtual clock, each with a model. */
final class CheckpointedStores implements AutoCloseable {
    private static final int ACTIONS = 120;
    private static final int STORES_MAX = 6;
    private static final int KEYS = 60;
    private static final int STEPS_MAX = 100_000;
    /** Rows expire in the middle of a period, and the clock jumps by whole ones. All steps together take less than half of one. */
    private static final long PERIOD_MS = 10_000_000;

    final List<String> trace = new ArrayList<>();
    private final Map<String, Long> counts;
    private final Random random;
    private final Map<String, String> settings = new TreeMap<>();
    private final List<Store> stores = new ArrayList<>();
    /** The hash of each file that a report has listed, by history and name. */
    private final Map<String, Integer> shipped = new HashMap<>();
    private final Set<Long> historyIds = new HashSet<>();
    private SimulatedStorageIo disk;
    private long timeMs = 170_000 * PERIOD_MS;
    private long looks;
    private int checkpointCount;
    /** What the next operation on a checkpoint's files lets happen first. Null outside a checkpoint, and while it runs. */
    private Runnable interruption;
    private Path target;
    /** The disk as a crash has left it, until the stores move there. */
    private SimulatedStorageIo crashed;
    private boolean isPowerCut;

    private record Row(int hash, long expiresAtMs) {
    }

    private static final class Store {
        final Path dir;
        /** The rows from each index on. The first state is durable. */
        final NavigableMap<Long, Map<Integer, Row>> states = new TreeMap<>();
        /** The hash of each file, until the store is first opened. */
        final Map<Path, Integer> files = new HashMap<>();
        StorageEngine engine;
        AsyncKeyValue client;
        /** The rows after the write that is in flight, or null. */
        Map<Integer, Row> pending;
        long historyId;
        boolean isSynced = true;
        boolean mayHaveLostWrites;

        Store(final Path dir, final Map<Integer, Row> rows) {
            this.dir = dir;
            states.put(0L, rows);
        }
    }

    CheckpointedStores(final long seed, final Map<String, Long> counts) {
        this.counts = counts;
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        disk = new SimulatedStorageIo(seed).seedIds(seed).linksSupported(seed % 5 != 0).observer(this::beforeOperation);
        settings.put("durability", seed % 2 == 0 ? "os" : "group");
        settings.put("snapshot.incremental", String.valueOf(random.nextInt(4) > 0));
        settings.put("snapshot.chain.max", String.valueOf(3 + random.nextInt(5)));
        settings.put("snapshot.close.timeout", random.nextBoolean() ? "0" : "10s");
        settings.put("snapshot.fallback", String.valueOf(random.nextBoolean()));
        settings.put("log.trailing.entries", "0");
        settings.put("log.trailing.bytes", "0");
        trace.add(settings.toString());
        stores.add(new Store(Path.of("/source"), Map.of()));
    }

    void run() {
        for (int i = 0; i < ACTIONS; i++) {
            final Store store = stores.get(random.nextBoolean() ? 0 : random.nextInt(stores.size()));
            final int action = random.nextInt(20);
            trace.add(action + " on " + store.dir);
            open(store);
            switch (action) {
                case 0, 1, 2, 3, 4, 5 -> checkpoint(store);
                case 6, 7 -> snapshot(store);
                case 8 -> stop(store);
                case 9 -> timeMs += PERIOD_MS;
                case 10 -> takeCrashImage();
                case 11 -> assertEquals(unexpired(store.states.lastEntry().getValue()), read(store));
                default -> write(store, 1 + random.nextInt(random.nextInt(3) == 0 ? 80 : 8));
            }
            if (crashed != null) {
                recover();
            }
            if (stores.size() > STORES_MAX) {
                delete(stores.get(random.nextInt(8) == 0 ? 0 : 1 + random.nextInt(STORES_MAX)));
            }
            stores.forEach(each -> each.files.forEach((file, hash) -> assertEquals(hash, hashOf(file), () -> file + " has changed")));
        }
        stores.forEach(this::stop);
        stores.forEach(this::open);
    }

    private void count(final String event) {
        counts.merge(event, 1L, Long::sum);
    }

    private int hashOf(final Path file) {
        return Arrays.hashCode(disk.bytesOf(file));
    }

    private StorageEngine launch(final Path dir) {
        timeMs += 10;
        final EngineContext context = BackupRig.tinyContext(disk, dir).clocks(() -> timeMs, () -> timeMs * 1_000_000L + looks++);
        settings.forEach(context::set);
        return StorageEngine.launch(context);
    }

    /** Starts a store unless it runs, and compares its rows with those that it may have. */
    private void open(final Store store) {
        if (store.engine != null) {
            return;
        }
        if (!store.mayHaveLostWrites) {
            keepLastState(store);
        }
        store.mayHaveLostWrites = false;
        store.files.clear();
        store.engine = launch(store.dir);
        store.client = store.engine.newClient();
        assertTrue(store.historyId == 0 ? historyIds.add(store.engine.historyId()) : store.historyId == store.engine.historyId(), "the history");
        store.historyId = store.engine.historyId();
        store.isSynced = true;
        final Map<Integer, Integer> rows = read(store);
        final Map<Integer, Row> last = store.states.lastEntry().getValue();
        final Map<Integer, Row> found =
            store.states.descendingMap().values().stream().filter(state -> unexpired(state).equals(rows)).findFirst().orElse(last);
        assertEquals(unexpired(found), rows, store.dir::toString);
        if (found != last) {
            count("lost writes");
        }
        if (rows.size() < found.size()) {
            count("expired rows");
        }
        store.states.clear();
        store.states.put(0L, found);
    }

    private void stop(final Store store) {
        if (store.engine != null) {
            closeEngine(store);
            keepLastState(store);
        }
    }

    private static void closeEngine(final Store store) {
        CloseHelper.closeAll(store.client, store.engine);
        store.client = null;
        store.engine = null;
    }

    private static void keepLastState(final Store store) {
        store.states.headMap(store.states.lastKey()).clear();
    }

    private void delete(final Store store) {
        trace.add("delete " + store.dir);
        closeEngine(store);
        stores.remove(store);
        DirectoryTree.delete(disk, store.dir);
    }

    private void step(final Store store) {
        timeMs++;
        store.engine.doWork();
    }

    private void await(final Store store, final BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            assertTrue(steps < STEPS_MAX, "the store makes no progress");
            step(store);
        }
    }

    private Map<Integer, Integer> unexpired(final Map<Integer, Row> state) {
        final Map<Integer, Integer> rows = new TreeMap<>();
        state.forEach((key, row) -> rows.compute(key, (same, absent) -> row.expiresAtMs() > timeMs ? row.hash() : null));
        return rows;
    }

    private Map<Integer, Integer> read(final Store store) {
        // After a jump of the clock, rows expire once the node has seen the time.
        final long seenMs = timeMs + 200;
        await(store, () -> timeMs >= seenMs);
        final Map<Integer, Integer> rows = new TreeMap<>();
        for (int number = 0; number < KEYS; number++) {
            final int key = number;
            assertTrue(store.client.get(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(new byte[] {(byte)key}), 0, 1) >= 0);
            await(store, () -> store.client.poll((id, status, index, body, offset, length) -> {
                if (status != ApplyStatus.NOT_FOUND) {
                    assertEquals(ReplyStatus.OK, status);
                    final KeyValueReplies reply = new KeyValueReplies().wrap(body, offset, length);
                    final byte[] value = new byte[reply.valueLength()];
                    body.getBytes(reply.valueOffset(), value);
                    rows.put(key, Arrays.hashCode(value));
                }
            }, 1) > 0);
        }
        return rows;
    }

    private void write(final Store store, final int count) {
        for (int i = 0; i < count; i++) {
            beginWrite(store);
            endWrite(store);
        }
    }

    /** Each write also replaces row 0, so that no two states are equal. */
    private void beginWrite(final Store store) {
        final int number = 1 + random.nextInt(KEYS - 1);
        final byte[] key = {(byte)number};
        final byte[] value = new byte[random.nextInt(random.nextBoolean() ? 100 : 6_000)];
        final byte[] stamp = new byte[Long.BYTES];
        random.nextBytes(value);
        random.nextBytes(stamp);
        final WriteBatch batch = new WriteBatch().put(new byte[1], stamp);
        store.pending = new HashMap<>(store.states.lastEntry().getValue());
        store.pending.put(0, new Row(Arrays.hashCode(stamp), Long.MAX_VALUE));
        final int kind = random.nextInt(6);
        final long expiresAtMs = kind == 1 ? (timeMs / PERIOD_MS + random.nextInt(2)) * PERIOD_MS + PERIOD_MS / 2 : Long.MAX_VALUE;
        store.pending.compute(number, (same, old) -> kind == 0 ? null : new Row(Arrays.hashCode(value), expiresAtMs));
        assertTrue(store.client.write(switch (kind) {
            case 0 -> batch.delete(key);
            case 1 -> batch.putUntil(AsyncKeyValue.DEFAULT_TABLE, key, value, expiresAtMs);
            default -> batch.put(key, value);
        }) >= 0);
    }

    private void endWrite(final Store store) {
        await(store, () -> store.pending == null || store.client.poll((id, status, index, body, offset, length) -> {
            assertEquals(ReplyStatus.OK, status);
            store.states.put(index, store.pending);
            store.pending = null;
        }, 1) > 0);
    }

    private void snapshot(final Store store) {
        final CompletableFuture<?> taken = random.nextInt(4) == 0 ? store.engine.compact() : store.engine.takeSnapshot();
        await(store, taken::isDone);
        taken.join();
    }

    private void beforeOperation(final long number, final SimulatedOperation operation, final Path path) {
        if (operation == SimulatedOperation.RENAME && path.getFileName().toString().matches("\\d+-\\d+\\.wal")) {
            count("recycled segments");
        }
        final Runnable action = interruption;
        if (action != null && crashed == null && path.startsWith(target)) {
            interruption = null;
            action.run();
            interruption = action;
        }
    }

    private void checkpoint(final Store source) {
        target = Path.of("/checkpoint-" + ++checkpointCount);
        final boolean syncs = random.nextInt(3) > 0;
        final Checkpoint options = new Checkpoint(target).fsync(syncs).verify(random.nextBoolean()).takeSnapshot(random.nextInt(8) == 0);
        trace.add(target + (syncs ? "" : " unsynced"));
        final long acknowledged = source.states.lastKey();
        if (random.nextBoolean()) {
            beginWrite(source);
            for (int steps = random.nextInt(3); steps > 0; steps--) {
                step(source);
            }
        }
        final long[] lateIndex = {Long.MAX_VALUE};
        final int oneOf = random.nextBoolean() ? 30 : 1_000;
        final boolean mayCrash = random.nextInt(4) == 0;
        interruption = () -> {
            if (random.nextInt(oneOf) == 0) {
                endWrite(source);
                write(source, 1);
                lateIndex[0] = Math.min(lateIndex[0], source.states.lastKey());
                workOn(source);
            } else if (mayCrash && random.nextInt(25) == 0) {
                endWrite(source);
                takeCrashImage();
            }
        };
        final Checkpoint.Report report = EngineAccess.takeCheckpoint(source.engine, options, () -> step(source));
        interruption = null;
        endWrite(source);
        assertTrue(acknowledged <= report.index() && report.index() < lateIndex[0], () -> acknowledged + " " + report + " " + lateIndex[0]);
        final Store copy = new Store(target, source.states.floorEntry(report.index()).getValue());
        copy.isSynced = syncs && crashed == null;
        stores.add(copy);
        count(source.dir.endsWith("source") ? "checkpoints of the source" : "checkpoints of checkpoints");
        if (crashed == null) {
            ship(source, copy, report);
        }
    }

    private void workOn(final Store source) {
        count("writes during a checkpoint");
        write(source, random.nextInt(30));
        for (int left = random.nextInt(4); left > 0; left--) {
            count("snapshots during a checkpoint");
            snapshot(source);
            write(source, 2);
        }
    }

    private void ship(final Store source, final Store copy, final Checkpoint.Report report) {
        for (final Checkpoint.File file : report.files()) {
            final Path path = copy.dir.resolve(file.path());
            final int hash = hashOf(path);
            assertEquals(disk.sizeOf(path), file.sizeBytes(), file.name());
            copy.files.put(path, hash);
            final Integer earlier = shipped.put(source.historyId + "/" + file.name(), hash);
            if (earlier != null) {
                count("files shipped before");
                assertEquals(earlier, hash, () -> file.name() + " stands for two contents");
            }
            if (file.path().endsWith(".wal") && disk.exists(source.dir.resolve(file.path()))) {
                count("linked segments");
            }
        }
        assertEquals(Set.copyOf(filesOf(copy)), copy.files.keySet());
    }

    private List<Path> filesOf(final Store store) {
        return disk.files().stream().filter(file -> file.startsWith(store.dir) && !file.endsWith(MappedStorageIo.LOCK_FILE_NAME)).toList();
    }

    private void takeCrashImage() {
        isPowerCut = random.nextInt(3) > 0;
        trace.add(isPowerCut ? "power cut" : "kill");
        crashed = isPowerCut ? disk.afterPowerLoss(random.nextLong()) : disk.afterProcessCrash();
    }

    /** Moves to the disk that the crash has left, and deletes the checkpoints that it was allowed to destroy. */
    private void recover() {
        close();
        disk = crashed.observer(this::beforeOperation);
        crashed = null;
        for (final Store store : List.copyOf(stores)) {
            store.mayHaveLostWrites |= isPowerCut && settings.get("durability").equals("os");
            if (store.isSynced) {
                continue;
            }
            if (RestoreMarker.exists(disk, store.dir)) {
                assertRefused("has not finished", () -> launch(store.dir));
                count("unfinished checkpoints refused");
                delete(store);
            } else if (filesOf(store).isEmpty() || isPowerCut && !tryOpen(store)) {
                delete(store);
            }
        }
        assertFalse(stores.isEmpty());
    }

    private boolean tryOpen(final Store store) {
        try {
            open(store);
            return true;
        } catch (final EngineException | WalException | SnapshotException refused) {
            count("unsynced checkpoints refused");
            return false;
        }
    }

    @Override
    public void close() {
        stores.forEach(CheckpointedStores::closeEngine);
        disk.close();
    }
}
