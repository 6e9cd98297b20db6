package io.cairn.engine.damage;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.command.RowDigest;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A stopped store that seeded commands of every kind have written, and a model of its rows at each snapshot and at its end. */
final class ModelledStore {
    private static final int KEYS = 5_000;

    final Path dir;
    /** The rows by table name, from each index on. */
    final TreeMap<Long, Map<String, NavigableMap<byte[], byte[]>>> history = new TreeMap<>();
    private final Map<String, NavigableMap<byte[], byte[]>> tables = new TreeMap<>();
    private final SplittableRandom random;
    private final Cairn store;

    /** The seed's lowest bits choose a log to replay, incremental snapshots, and commands in sessions. */
    ModelledStore(final Path dir, final long seed) {
        this.dir = dir;
        random = new SplittableRandom(seed);
        store = Cairn.open(context(dir).set("threading.mode", (seed & 4) == 0 ? "callers" : "single"));
        try (store) {
            for (final String name : List.of("default", "orders", "small")) {
                load(name, "small".equals(name) ? 200 : KEYS);
            }
            write(200);
            remember(store.engine().takeSnapshot().join().index());
            store.engine().compact().join();
            for (int i = 0; i < (seed & 2); i++) {
                write(150);
                remember(store.engine().takeSnapshot().join().index());
            }
            if ((seed & 1) != 0) {
                write(400);
                remember(store.engine().appliedIndex());
            }
        }
    }

    static EngineContext context(final Path dir) {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.segment.size", "1m")
            .set("wal.record.max", "256k").set("snapshot.trigger.ratio", "0").set("snapshot.rate", "0").set("snapshot.close.timeout", "0")
            .set("log.trailing.entries", "0").set("log.trailing.bytes", "0").set("snapshot.fallback", "false");
    }

    static NavigableMap<byte[], byte[]> newRows() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    private void remember(final long index) {
        final Map<String, NavigableMap<byte[], byte[]>> copy = new TreeMap<>(tables);
        copy.replaceAll((name, rows) -> new TreeMap<>(rows));
        history.put(index, copy);
    }

    private void load(final String name, final int count) {
        final KeyValueTable table = store.createTable(name);
        tables.put(name, newRows());
        IntStream.range(0, count).forEach(i -> tables.get(name).put(key(i), value()));
        tables.get(name).forEach(table::putAsync);
        store.sync();
    }

    private static byte[] key(final int number) {
        return ("key" + (100_000 + number) + (number % 97 == 0 ? "-long".repeat(300) : "")).getBytes(US_ASCII);
    }

    private byte[] value() {
        final int kind = random.nextInt(100);
        final byte[] value = new byte[kind == 0 ? random.nextInt(4_000, 30_000) : kind < 4 ? random.nextInt(1_900, 3_000) : random.nextInt(500)];
        if (kind % 4 != 3) {
            random.nextBytes(value);
        }
        return value;
    }

    private void write(final int count) {
        for (int i = 0; i < count; i++) {
            final String name = List.of("default", "orders", "small").get(random.nextInt(3));
            final int number = random.nextInt(KEYS);
            if (random.nextInt(300) == 0) {
                store.dropTable("small");
                load("small", 50);
            } else {
                writeOne(store.table(name), tables.get(name), key(number), key(number + random.nextInt(1, 40)));
            }
        }
    }

    private void writeOne(final KeyValueTable table, final NavigableMap<byte[], byte[]> rows, final byte[] key, final byte[] end) {
        final byte[] value = value();
        final byte[] expected = random.nextBoolean() ? rows.getOrDefault(key, value) : value;
        final boolean isEqual = Arrays.equals(expected, rows.get(key));
        final boolean hasDigests = Arrays.hashCode(value) % 2 == 0;
        switch (random.nextInt(11)) {
            case 0 -> assertEquals(rows.remove(key) != null, table.delete(key));
            case 1 -> assertEquals(rows.putIfAbsent(key, value) == null, table.putIfAbsent(key, value));
            case 2 -> assertEquals(isEqual && rows.put(key, value) != null, table.compareAndSet(key, expected, value));
            case 3 -> {
                table.deleteRange(key, end);
                rows.subMap(key, end).clear();
            }
            case 4 -> {
                table.deleteRange(key, end, 5);
                rows.subMap(key, end).keySet().stream().limit(5).toList().forEach(rows::remove);
            }
            case 5 -> {
                final byte[] counter = Arrays.copyOf(key, 7);
                rows.put(counter, Long.toString(table.increment(counter, 3)).getBytes(US_ASCII));
            }
            case 6 -> writeIf(hasDigests ? ifDigest(table, key, expected) : new WriteBatch().ifEqual(table.id(), key, expected), isEqual);
            case 7 -> writeIf(hasDigests ? ifRange(table, key, end, rows.subMap(key, end), isEqual) :
                new WriteBatch().ifCount(table.id(), key, end, rows.subMap(key, end).size() + (isEqual ? 0 : 1)), isEqual);
            case 8 -> {
                table.put(key, value, Duration.ofDays(1));
                rows.put(key, value);
            }
            case 9 -> {
                store.write(new WriteBatch().putUntil(table.id(), key, value, 1));
                rows.remove(key);
            }
            default -> {
                table.put(key, value);
                rows.put(key, value);
            }
        }
    }

    private static WriteBatch ifDigest(final KeyValueTable table, final byte[] key, final byte[] value) {
        final RowDigest digests = new RowDigest();
        return new WriteBatch().ifDigest(
            table.id(), new UnsafeBuffer(key), 0, key.length, digests, digests.ofValue(value, 0, value.length), value.length, RowDigest.ANY_EXPIRY);
    }

    /** @param holds if false, the condition expects one more row. */
    private static WriteBatch ifRange(
        final KeyValueTable table, final byte[] from, final byte[] to, final Map<byte[], byte[]> rows, final boolean holds) {
        final RowDigest digests = new RowDigest();
        final RowDigest.Range range = new RowDigest.Range();
        rows.forEach((key, value) -> range.add(digests, key, 0, key.length, digests.ofValue(value, 0, value.length), value.length, 0));
        if (!holds) {
            range.add(digests, from, 0, from.length, 0, 0, 0);
        }
        return new WriteBatch().ifRange(table.id(), new UnsafeBuffer(from), 0, from.length, new UnsafeBuffer(to), 0, to.length, digests, range);
    }

    private void writeIf(final WriteBatch batch, final boolean holds) {
        final byte[] set = key(random.nextInt(KEYS));
        final byte[] deleted = key(random.nextInt(KEYS));
        final byte[] value = value();
        assertEquals(holds, store.write(batch.put(set, value).delete(deleted)).isApplied());
        if (holds) {
            tables.get("default").put(set, value);
            tables.get("default").remove(deleted);
        }
    }
}
