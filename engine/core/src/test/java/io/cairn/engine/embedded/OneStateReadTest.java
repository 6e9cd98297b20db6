package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.machine.RocksDbStateMachine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The cases of a read from one state that {@link StoreContractTest} does not have. */
@Timeout(120)
final class OneStateReadTest {
    private static final int ROWS = 300;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    @Test
    void shouldReadOneStateBesideAWriter() {
        try (Cairn cairn = Cairn.temporary(); KeyValueStore writer = cairn.engine().keyValueStore()) {
            OneStateCheck.run(cairn, writer, false);
        }
    }

    @Test
    void shouldKeepTheLimitAndDirectionBeyondTheFirstPage() {
        try (Cairn cairn = Cairn.temporary()) {
            final List<Row> rows = IntStream.range(0, 12).mapToObj(row -> new Row(bytes(1_000 + row), new byte[500_000])).toList();
            cairn.putAll(rows);
            assertTrue(cairn.page(KeyRange.all().atMost(10)).rows().size() < 10);

            assertEquals(rows.subList(0, 10), cairn.scan(KeyRange.all().atMost(10)));
            assertEquals(IntStream.range(0, 12).mapToObj(row -> rows.get(11 - row)).toList(), cairn.scanAsync(KeyRange.all().reversed()).join());
        }
    }

    @Tag("full")
    @ParameterizedTest
    @EnumSource(names = {"ANY", "LOCAL"})
    void shouldReadOneStateFromAnyMember(final ReadFrom readFrom) {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            try (KeyValueStore writer = members.engine(members.leader()).keyValueStore();
                CairnClient client = CairnClient.connect(members.context().readFrom(readFrom)); KeyValueStore reader = client.keyValueStore()) {
                OneStateCheck.run(reader, writer, false, members::awaitEqualStates);
            }
        }
    }

    /** The machine has no versions. Each write raises one row, the first before the last, so no state has a last row above the first. */
    @Test
    void shouldReadOneStateOrFailWhenNoVersionCanBePinned() {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("durability", "os")
            .stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(dir.resolve("rocks")));
        try (Cairn cairn = Cairn.open(context); KeyValueStore writer = cairn.engine().keyValueStore()) {
            IntStream.range(0, ROWS).forEach(row -> cairn.put(bytes(1_000 + row), new byte[10_000]));
            final CompletableFuture<Void> writes = CompletableFuture.runAsync(() -> IntStream.rangeClosed(1, 2_000).forEach(length -> {
                writer.put(bytes(1_000), new byte[10_000 + length]);
                writer.put(bytes(999 + ROWS), new byte[10_000 + length]);
            }), task -> new Thread(task).start());
            while (!writes.isDone()) {
                try {
                    final List<Row> rows = cairn.scan(KeyRange.all());
                    assertEquals(ROWS, rows.size());
                    assertTrue(rows.get(0).value().length >= rows.get(ROWS - 1).value().length);
                } catch (final KeyValueException ex) {
                    assertEquals(ReplyStatus.UNAVAILABLE, ex.status());
                }
            }
            writes.join();
            assertEquals(ROWS, cairn.scanKeys(KeyRange.all()).size());
            final KeyRange range = KeyRange.all().from(bytes(1_001));
            assertEquals(RocksDbStateMachine.UNSUPPORTED, assertThrows(KeyValueException.class, () -> cairn.count(range)).status());
            final NavigableMap<byte[], byte[]> map = new TypedTable<>(cairn, KeyCodec.BYTES, Codec.BYTES).asMap();
            assertEquals(ROWS - 1, map.tailMap(bytes(1_001)).size());
            assertEquals(List.of(true, false), List.of(map.containsKey(bytes(1_001)), map.containsKey(bytes(999))));
        }
    }
}
