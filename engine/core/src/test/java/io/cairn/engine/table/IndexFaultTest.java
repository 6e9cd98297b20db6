package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedReadsTest;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Indexes against a model, under expiry, crashes in a build, concurrent writers and a failover. */
@Tag("full")
@Timeout(240)
final class IndexFaultTest {
    private static final int WRITERS = 4;
    private static final int ROWS = 1_200;
    private static final long HOUR_MS = 3_600_000;

    private long timeMs = 1_000_000;

    private Cairn open(final SimulatedStorageIo disk, final String durability) {
        return Cairn.open(new EngineContext().dataDirectory(Path.of("/data")).storageIo(disk).handDriven(1)
            .clocks(() -> timeMs, () -> timeMs * 1_000_000).profile("small").set("threading.mode", "invoker").set("durability", durability)
            .set("wal.segment.size", "512k").set("wal.record.max", "64k").set("wal.segments.ahead", "1").set("snapshot.rate", "0")
            .set("state.extent.size", "64k").set("state.memory.max", "16m").set("session.timeout", "100d"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void shouldEqualAModelWhileRowsExpire(final long seed) {
        final SplittableRandom random = new SplittableRandom(seed);
        final TreeMap<Long, User> model = new TreeMap<>();
        final Map<Long, Integer> expiryHours = new HashMap<>();
        try (SimulatedStorageIo disk = new SimulatedStorageIo(seed); Cairn cairn = open(disk, "os")) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            for (int hour = 0; hour < 30; hour++) {
                for (int step = 0; step < 25; step++) {
                    writeOne(users, model, expiryHours, hour, random);
                }
                if (hour % 10 == 5) {
                    (hour == 5 ? users.by(EMAIL) : users.by(AGE)).rebuild();
                }
                timeMs += HOUR_MS;
                cairn.put(new byte[1], new byte[1]);
                final int now = hour + 1;
                model.keySet().removeIf(key -> expiryHours.getOrDefault(key, Integer.MAX_VALUE) <= now);
                expiryHours.keySet().retainAll(model.keySet());
                IndexModel.assertMatches(model, users);
            }
        }
    }

    private static void writeOne(
        final TypedTable<Long, User> users,
        final TreeMap<Long, User> model,
        final Map<Long, Integer> expiryHours,
        final int hour,
        final SplittableRandom random) {
        final long key = random.nextLong(40);
        final User user = User.random(random);
        final int kind = random.nextInt(8);
        final int hours = random.nextInt(1, 4);
        final Duration timeToLive = Duration.ofHours(hours).minusMinutes(30);
        final KeyValueStore store = users.raw().store();
        final Runnable put = switch (kind) {
            case 0, 1 -> () -> users.put(key, user, timeToLive);
            case 2 -> () -> store.runTransaction(tx -> {
                users.in(tx).put(key, new User(null, 9), timeToLive);
                users.in(tx).putKeepingExpiry(key, user);
            });
            case 3 -> () -> store.runTransaction(tx -> users.in(tx).putKeepingExpiry(key, user));
            case 4 -> () -> assertEquals(model.get(key), users.asMap().put(key, user));
            case 5 -> () -> assertTrue(users.compareAndSet(key, model.get(key), user));
            default -> null;
        };
        if (put == null) {
            final NavigableMap<Long, User> range = model.subMap(key, true, key + kind - 5, false);
            assertEquals(range.size(), kind == 6 ? users.delete(key) ? 1 : 0 : users.deleteRange(LONG.between(key, key + 2)));
            range.clear();
            expiryHours.keySet().retainAll(model.keySet());
        } else if (model.entrySet().stream().anyMatch(row -> row.getKey() != key && user.email() != null &&
            user.email().equals(row.getValue().email()))) {
            assertThrows(DuplicateKeyException.class, put::run);
        } else {
            put.run();
            model.put(key, user);
            expiryHours.compute(key, (same, before) -> kind <= 2 ? Integer.valueOf(hour + hours) : kind == 3 ? before : null);
        }
    }

    /** The index's function takes the disk's image, so the crash comes in the middle of the build. */
    @ParameterizedTest
    @ValueSource(ints = {1, 300, 700, ROWS})
    void shouldContinueABuildAfterACrash(final int crashAtRow) {
        final TreeMap<Long, User> model = IndexTest.users(ROWS);
        final AtomicInteger calls = new AtomicInteger();
        final AtomicReference<SimulatedStorageIo> crashed = new AtomicReference<>();
        try (SimulatedStorageIo disk = new SimulatedStorageIo(crashAtRow); Cairn cairn = open(disk, "group")) {
            cairn.table("users", LONG, USERS).putAll(model);
            cairn.table("users", LONG, USERS, List.of(AGE, Index.unique("email", KeyCodec.STRING, user -> {
                if (calls.incrementAndGet() == crashAtRow) {
                    crashed.set(crashAtRow == 300 ? disk.afterProcessCrash() : disk.afterPowerLoss(crashAtRow));
                }
                return user.email();
            })));
        }
        try (SimulatedStorageIo disk = crashed.get(); Cairn cairn = open(disk, "group")) {
            final TypedTable<Long, User> users = cairn.table("users", LONG, USERS, List.of(AGE, EMAIL.deferred()));
            assertFalse(users.by(EMAIL).isComplete());
            assertThrows(IllegalStateException.class, () -> users.by(EMAIL).scan(KeyRange.all()));
            for (final long key : new long[] {-1, 0, ROWS - 1, ROWS}) {
                model.put(key, new User("changed" + key, 1));
                users.put(key, model.get(key));
            }
            users.by(EMAIL).build();
            IndexModel.assertMatches(model, users);
        }
    }

    /** Each writer owns some keys, so it knows their values. All compete for the same few emails. */
    private static void writeDuringBuild(final KeyValueStore store, final int writesEach, final Runnable halfway) {
        final NavigableMap<Long, User> model = new ConcurrentSkipListMap<>(IndexTest.users(ROWS));
        store.table("users", LONG, USERS).putAll(model);
        final AtomicInteger calls = new AtomicInteger();
        final TypedTable<Long, User> users = store.table("users", LONG, USERS, List.of(EMAIL.deferred(), AGE.deferred()));
        final List<CompletableFuture<Void>> writers = IntStream.range(0, WRITERS).mapToObj(writer -> CompletableFuture.runAsync(() -> {
            final SplittableRandom random = new SplittableRandom(writer);
            for (int i = 0; i < writesEach; i++) {
                final long key = WRITERS * random.nextLong(-10, ROWS / WRITERS + 10) + writer;
                final User user = random.nextInt(3) == 0 ? null : User.random(random);
                try {
                    users.asMap().compute(key, (same, old) -> user);
                    model.compute(key, (same, old) -> user);
                } catch (final DuplicateKeyException ex) {
                    assertEquals(model.get(key), users.get(key));
                }
            }
        }, task -> new Thread(task).start())).toList();
        store.table("users", LONG, USERS, List.of(EMAIL, Index.of("age", KeyCodec.INT, user -> {
            if (calls.incrementAndGet() == ROWS / 2) {
                halfway.run();
            }
            return user.age();
        })));
        writers.forEach(CompletableFuture::join);
        IndexModel.assertMatches(model, users);
    }

    @Test
    void shouldBuildWhileOthersWrite() {
        try (Cairn cairn = Cairn.temporary()) {
            writeDuringBuild(cairn, 1_500, () -> { });
        }
    }

    @Test
    void shouldBuildWhileOthersWriteAndTheLeaderStops(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, true, 3);
            try (CairnClient client = CairnClient.connect(members.context().timeout(Duration.ofMinutes(2)));
                KeyValueStore store = client.keyValueStore()) {
                final TreeMap<Long, String> model = TypedReadsTest.evenKeys(200);
                final TypedTable<Long, String> table = store.table("reads", LONG, Codec.STRING);
                table.putAll(model);
                TypedReadsTest.assertReadsLike(model, table);
                writeDuringBuild(store, 100, () -> members.stop(members.leader()));
            }
        }
    }
}
