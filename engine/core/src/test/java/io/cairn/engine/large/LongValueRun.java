package io.cairn.engine.large;

import io.cairn.engine.Backup;
import io.cairn.engine.BackupFollower;
import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.large.ModelRows.Sum;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.fsm.ApplyStatus;
import io.cairn.wal.WalRehearsal;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

import static io.cairn.engine.large.ModelRows.INDEXED;
import static io.cairn.engine.large.ModelRows.bytes;
import static io.cairn.engine.large.ModelRows.drain;
import static io.cairn.engine.large.ModelRows.tableOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** One seed of {@link LongValueModelTest}. Every write is followed by a change stream. Every reader has a turn while the longest value is stored. */
final class LongValueRun {
    private static final Index<byte[], Long> BY_LENGTH = Index.of("length", KeyCodec.LONG, (byte[] value) -> (long)value.length);
    private static final List<String> KEYS = List.of("a", "b", "c", "i1", "i2");
    /** The lengths at which some buffer, limit or length field ends. */
    private static final int[] EDGES = {0, 4 << 10, 64 << 10, 256 << 10, 1 << 20, 1_606_400, 2 << 20, 4 << 20, 8 << 20, 16 << 20};
    private static final int ROW_BYTES = 2_000;

    final List<String> trace = new ArrayList<>();
    private final ModelledNode node;
    private final SplittableRandom random;
    private final Map<String, Long> counts;
    /** Those that need the running node, and those that need only its files. */
    private final Map<String, Supplier<Map<String, Sum>>> liveReaders = new LinkedHashMap<>();
    private final Map<String, Supplier<Map<String, Sum>>> fileReaders = new LinkedHashMap<>();
    private Map<String, Sum> model = new TreeMap<>();
    private TypedTable<byte[], byte[]> indexed;

    /** A commit: what it does to the model's rows, and to the store. */
    private record Write(Map<String, Sum> after, Runnable call) {
    }

    LongValueRun(final ModelledNode node, final Map<String, Long> counts) {
        this.node = node;
        this.counts = counts;
        random = node.random;
        liveReaders.put("gets", this::get);
        liveReaders.put("an iterator", () -> ModelRows.read(node.store, KeyRange.all().reversed()));
        liveReaders.put("a pinned store", () -> drain(node.store.pin()));
        liveReaders.put("an index", this::readByIndex);
        liveReaders.put("an export", this::exportAndImport);
        liveReaders.put("a read-only open beside the writer", () -> drain(Cairn.openReadOnly(node.context(node.data))));
        liveReaders.put("a checkpoint of the engine", this::checkpointEngine);
        liveReaders.put("a backup of the engine", this::backUpEngine);
        liveReaders.put("a backup's follower", this::follow);
        fileReaders.put("a read-only open", () -> drain(Cairn.openReadOnly(node.context(node.data))));
        fileReaders.put("a salvage", () -> drain(Cairn.salvage(node.context(node.data), trace::add)));
        fileReaders.put("a checkpoint of the directory", this::checkpointDirectory);
        fileReaders.put("a backup of the directory", this::backUpDirectory);
    }

    void play() {
        open();
        final List<Runnable> events = List.of(this::write, this::write, this::write, this::crashInWrite, this::crashInWrite, this::fillDisk,
            this::snapshot, this::crashInSnapshot, this::exceedLimit, this::readOnce);
        for (int left = node.isSimulated() ? 12 : 1; left > 0; left--) {
            events.get(random.nextInt(events.size())).run();
        }
        commit(put(KEYS.get(random.nextInt(KEYS.size())), node.longestBytes));
        restart(model, true);
        liveReaders.keySet().forEach(this::read);
    }

    private void note(final String event, final Object detail) {
        counts.merge(event, 1L, Long::sum);
        trace.add(event + " " + detail);
    }

    private void open() {
        node.open();
        indexed = node.store.table(INDEXED, KeyCodec.BYTES, Codec.BYTES, List.of(BY_LENGTH));
    }

    private int drawLength() {
        final int length = switch (random.nextInt(4)) {
            case 0 -> EDGES[random.nextInt(EDGES.length)] + random.nextInt(-40, 2);
            case 1 -> node.longestBytes - random.nextInt(2);
            default -> (int)Math.pow(node.longestBytes, Math.sqrt(random.nextDouble()));
        };
        return Math.max(0, Math.min(node.longestBytes, length));
    }

    private Write drawWrite() {
        final String key = KEYS.get(random.nextInt(KEYS.size()));
        // Deletes keep the state within about two of the longest values.
        if (model.values().stream().mapToLong(Sum::length).sum() > node.longestBytes) {
            final Map<String, Sum> after = new TreeMap<>(model);
            after.keySet().removeIf(other -> ModelRows.isIndexed(other) == ModelRows.isIndexed(key));
            note("range deletes", key);
            return new Write(after, ModelRows.isIndexed(key) ? () -> indexed.deleteRange(KeyRange.all()) :
                () -> node.store.deleteRange(KeyRange.all()));
        }
        return random.nextInt(5) == 0 ? putRows(Math.min(drawLength(), node.commitBytesMax / 20 * 19) / ROW_BYTES + 1) : put(key, drawLength());
    }

    private Write put(final String key, final int length) {
        final byte[] value = ModelRows.value(length, random);
        final Map<String, Sum> after = new TreeMap<>(model);
        after.put(key, Sum.of(value));
        final Cairn store = node.store;
        final int way = ModelRows.isIndexed(key) ? -1 : random.nextInt(5);
        note(length == node.valueBytesMax ? "puts at the limit" : length > 2 << 20 ? "puts over 2 MiB" : "shorter puts", List.of(key, length, way));
        return new Write(after, switch (way) {
            case -1 -> () -> indexed.put(bytes(key), value);
            case 0 -> () -> store.put(bytes(key), value);
            case 1 -> () -> store.put(bytes(key), value, Duration.ofDays(1));
            case 2 -> () -> store.write(new WriteBatch().putUntil(store.id(), bytes(key), value, node.epochMs() + Duration.ofDays(1).toMillis()));
            case 3 -> () -> store.runTransaction(tx -> {
                tx.get(bytes(key));
                tx.put(bytes(key), value);
            });
            default -> () -> {
                try (BulkLoader loader = store.bulkLoader()) {
                    loader.put(store, bytes(key), value);
                    loader.finish();
                }
            };
        });
    }

    private Write putRows(final int count) {
        final Map<String, Sum> after = new TreeMap<>(model);
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            final byte[] value = ModelRows.value(ROW_BYTES, random);
            batch.put(bytes("r" + i), value);
            after.put("r" + i, Sum.of(value));
        }
        note("batches of rows", count);
        return new Write(after, () -> node.store.write(batch));
    }

    private void write() {
        commit(drawWrite());
    }

    private void commit(final Write write) {
        try (ChangeStream stream = EngineAccess.subscribe(node.store.engine(), node.store.sync() + 1)) {
            write.call().run();
            final Map<String, Sum> mirror = new TreeMap<>(model);
            final KeyValueChanges handler = new KeyValueChanges(change -> apply(change, mirror));
            for (final long lastIndex = node.store.engine().appliedIndex(); stream.nextIndex() <= lastIndex; node.step()) {
                assertTrue(stream.poll(handler, 100) >= 0, "the stream has lost its place");
            }
            model = write.after();
            assertRows(mirror, "a change stream");
        }
    }

    private void apply(final KeyValueChange change, final Map<String, Sum> mirror) {
        final boolean isIndexed = change.tableId() == indexed.raw().id();
        if (isIndexed || change.tableId() == node.store.id()) {
            switch (change.kind()) {
                case PUT -> mirror.put(ModelRows.text(change.key()), Sum.of(change.value()));
                case DELETE -> mirror.remove(ModelRows.text(change.key()));
                default -> mirror.keySet().removeIf(key -> ModelRows.isIndexed(key) == isIndexed);
            }
        }
    }

    private void crashInWrite() {
        final Write write = drawWrite();
        node.planCrash();
        write.call().run();
        // A crash after the call has returned must keep the write.
        model = node.hasCrashed() ? model : write.after();
        for (int left = random.nextInt(200); left > 0; left--) {
            node.step();
        }
        restart(write.after(), false);
    }

    private void crashInSnapshot() {
        node.planCrash();
        snapshot();
        restart(model, false);
    }

    /** @param alternative the rows with a write whose outcome is unknown. */
    private void restart(final Map<String, Sum> alternative, final boolean isReadByAll) {
        note(node.hasCrashed() ? "crashes at a disk operation" : "crashes between calls", "");
        node.crash();
        final Map<String, Map<String, Sum>> results = new LinkedHashMap<>();
        fileReaders.forEach((name, reader) -> {
            if (isReadByAll || random.nextInt(fileReaders.size()) == 0) {
                note("reads by " + name, "");
                results.put(name, reader.get());
            }
        });
        final Long digest = isReadByAll ? replay() : null;
        open();
        final Map<String, Sum> recovered = ModelRows.read(node.store, KeyRange.all());
        model = recovered.equals(alternative) ? alternative : model;
        assertRows(recovered, "the writer");
        results.forEach((name, rows) -> assertRows(rows, name));
        if (digest != null) {
            assertEquals(digest, node.store.engine().digest(false).value(), "the digest of a replay");
        }
    }

    private long replay() {
        assertTrue(WalRehearsal.verify(node.io(), node.data.resolve("wal")).isGood(), "the log is intact");
        try (LogReplay replay = LogReplay.open(new LogReplayContext().dataDirectory(node.data).storageIo(node.io()))) {
            while (replay.next()) {
                // Only the last state is compared.
            }
            return replay.digest();
        }
    }

    private void fillDisk() {
        if (!node.isSimulated()) {
            return;
        }
        final Write write = random.nextBoolean() ? drawWrite() : put(KEYS.get(random.nextInt(KEYS.size())), node.longestBytes);
        node.leaveFree(random.nextLong((long)node.longestBytes << random.nextInt(3)));
        try {
            write.call().run();
            model = write.after();
            note("writes on a small disk", "");
        } catch (final KeyValueException refusal) {
            assertEquals(ReplyStatus.NO_SPACE, refusal.status(), refusal::getMessage);
            note("refusals on a full disk", "");
        }
        read("an iterator");
        read("a read-only open beside the writer");
        node.leaveFree(-1);
        restart(model, false);
    }

    private void snapshot() {
        note("snapshots", "");
        node.await(random.nextInt(3) == 0 ? node.store.engine().compact() : node.store.engine().takeSnapshot());
    }

    private void exceedLimit() {
        note("puts beyond the limit", "");
        final int status = assertThrows(KeyValueException.class, () -> node.store.put(bytes("a"), new byte[node.valueBytesMax + 1])).status();
        assertEquals(ApplyStatus.VALUE_TOO_LONG, status);
        read("gets");
    }

    private void readOnce() {
        read(List.copyOf(liveReaders.keySet()).get(random.nextInt(liveReaders.size())));
    }

    private void read(final String name) {
        note("reads by " + name, "");
        assertRows(liveReaders.get(name).get(), name);
    }

    private void assertRows(final Map<String, Sum> rows, final String reader) {
        Stream.concat(model.keySet().stream(), rows.keySet().stream())
            .forEach(key -> assertEquals(model.get(key), rows.get(key), () -> "the key " + key + " in " + reader));
    }

    private Map<String, Sum> get() {
        final Map<String, Sum> rows = new TreeMap<>();
        model.forEach((key, sum) -> rows.put(key, Sum.of(switch (random.nextInt(5)) {
            case 0 -> tableOf(node.store, key).get(bytes(key));
            case 1 -> node.store.await(tableOf(node.store, key).getAsync(bytes(key)));
            case 2 -> tableOf(node.store, key).multiGet(List.of(bytes("none"), bytes(key))).get(1);
            case 3 -> node.store.transaction(tx -> ModelRows.isIndexed(key) ? indexed.in(tx).get(bytes(key)) : tx.get(bytes(key)));
            default -> getInto(key, sum.length());
        })));
        return rows;
    }

    private byte[] getInto(final String key, final int length) {
        final byte[] value = new byte[length];
        assertEquals(length, tableOf(node.store, key).getInto(new UnsafeBuffer(bytes(key)), 0, key.length(), new UnsafeBuffer(value), 0, length));
        return value;
    }

    private Map<String, Sum> readByIndex() {
        final Map<String, Sum> rows = new TreeMap<>(model);
        rows.keySet().removeIf(ModelRows::isIndexed);
        final TableIndex<byte[], byte[], Long> index = indexed.by(BY_LENGTH);
        if (random.nextBoolean()) {
            index.rebuild();
        }
        try (Stream<Map.Entry<byte[], byte[]>> found = random.nextBoolean() ? index.stream(KeyRange.all()) : index.scan(KeyRange.all()).stream()) {
            found.forEach(row -> rows.put(ModelRows.text(row.getKey()), Sum.of(row.getValue())));
        }
        assertTrue(index.check().isConsistent());
        return rows;
    }

    private Map<String, Sum> exportAndImport() {
        final Path file = node.scratch.resolve("export");
        try (OutputStream out = Files.newOutputStream(file); InputStream in = Files.newInputStream(file);
            KeyValueStore copy = Cairn.open(node.context(node.cleared("copy")))) {
            node.store.exportTo(out);
            copy.importFrom(in, false);
            return ModelRows.read(copy, KeyRange.all());
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private Map<String, Sum> checkpointEngine() {
        final Path copy = node.cleared("copy");
        EngineAccess.takeCheckpoint(node.store.engine(), new Checkpoint(copy).takeSnapshot(random.nextBoolean()), node::step);
        return drain(Cairn.open(node.context(copy)));
    }

    private Map<String, Sum> checkpointDirectory() {
        final Path copy = node.cleared("copy");
        new Checkpoint(copy).take(node.context(node.data));
        return drain(Cairn.open(node.context(copy)));
    }

    private Backup newBackup() {
        return EngineAccess.backup(node.io(), node.cleared("backup"), node::epochMs, () -> random.nextLong(1, Long.MAX_VALUE))
            .rateBytesPerSecond(0).includeLog(random.nextBoolean());
    }

    private Map<String, Sum> backUpEngine() {
        final Backup backup = newBackup();
        EngineAccess.takeBackup(backup, node.store.engine(), random.nextBoolean(), node::step);
        return restore(backup);
    }

    private Map<String, Sum> backUpDirectory() {
        final Backup backup = newBackup();
        backup.take(node.data);
        return restore(backup);
    }

    /** The longest value reaches this backup through the log. */
    private Map<String, Sum> follow() {
        final Backup backup = newBackup();
        try (BackupFollower follower = EngineInternals.follow(backup, CommittedLog.ofNode(EngineInternals.source(node.store.engine()), node::step),
            copy -> EngineAccess.takeBackup(copy, node.store.engine(), false, node::step), node.store.engine().historyId(), Long.MAX_VALUE)) {
            commit(put(KEYS.stream().max((x, y) -> lengthOf(x) - lengthOf(y)).orElseThrow(), node.longestBytes));
            node.store.sync();
            while (EngineInternals.pollLog(follower)) {
                node.step();
            }
            assertTrue(EngineInternals.maintain(follower), () -> follower.status().toString());
        }
        return restore(backup);
    }

    private int lengthOf(final String key) {
        return model.containsKey(key) ? model.get(key).length() : -1;
    }

    private Map<String, Sum> restore(final Backup backup) {
        assertEquals(List.of(), backup.verify());
        final Path copy = node.cleared("copy");
        if (random.nextInt(3) == 0) {
            return drain(backup.openUntil(node.context(copy), backup.ranges().get(backup.ranges().size() - 1).lastIndex()));
        }
        backup.restore(node.context(copy));
        return drain(Cairn.open(node.context(copy)));
    }
}
