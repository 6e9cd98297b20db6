package io.cairn.engine.node.backup;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Export and import of running stores. */
@Timeout(120)
final class StoreExportTest {
    @Test
    void shouldCopyAnEmbeddedStore() throws IOException {
        try (Cairn source = Cairn.temporary()) {
            check(source);
        }
    }

    @Test
    @Tag("full")
    void shouldCopyARemoteStoreAndBack(@TempDir final Path dir) throws IOException {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            final byte[] export = check(store);
            store.dropTable("users");
            assertEquals(4, store.importFrom(new ByteArrayInputStream(export), true).tables());
            assertEquals(100, store.table("users", KeyCodec.LONG, Codec.BYTES).count());
        }
    }

    @Test
    @Tag("full")
    void shouldExportAndListTheLongestListOfTables(@TempDir final Path dir) throws IOException {
        final List<String> names;
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"))) {
            IntStream.range(1, Limits.TABLES_MAX).forEach(i -> cairn.createTable(String.format("%064d", i)));
            names = cairn.tableNames();
            assertEquals(names.size(), cairn.exportTo(OutputStream.nullOutputStream()).tables());
        }
        try (KeyValueStore store = Cairn.openReadOnly(dir)) {
            assertEquals(names, store.tableNames());
        }
    }

    @Test
    @Tag("full")
    void shouldImportTheLongestRowsThatAPutAccepts(@TempDir final Path dir) throws IOException {
        try (Cairn source = withShortRecords(dir.resolve("source")); Cairn copy = withShortRecords(dir.resolve("copy"))) {
            final byte[] plain = new byte[Limits.KEY_BYTES_MAX];
            final byte[] expiring = new byte[Limits.KEY_BYTES_MAX];
            expiring[0] = 1;
            final byte[] value = new byte[longestValue(source, plain)];
            source.put(plain, value);
            source.put(expiring, value, Duration.ofHours(1));
            final WriteBatch batch = new WriteBatch().put(plain, value);
            assertEquals(ReplyStatus.TOO_LARGE, assertThrows(KeyValueException.class, () -> source.write(batch)).status());

            final ByteArrayOutputStream out = new ByteArrayOutputStream();
            source.exportTo(out);
            final long startNs = System.nanoTime();
            assertEquals(2, copy.importFrom(new ByteArrayInputStream(out.toByteArray()), false).rows());
            final long importMs = Duration.ofNanos(System.nanoTime() - startNs).toMillis();

            assertEquals(source.getRow(plain), copy.getRow(plain));
            assertArrayEquals(value, copy.get(expiring));
            final long lateMs = copy.getRow(expiring).expiryMs() - source.getRow(expiring).expiryMs();
            assertTrue(lateMs >= 0 && lateMs <= 2 * importMs + 1, lateMs + " ms");
        }
    }

    private static Cairn withShortRecords(final Path dir) {
        return Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.record.max", "64k"));
    }

    private static int longestValue(final Cairn store, final byte[] key) {
        int accepted = 0;
        for (int step = 8 << 20; step > 0; step /= 2) {
            try {
                store.put(key, new byte[accepted + step]);
                accepted += step;
            } catch (final KeyValueException | IllegalArgumentException tooLong) {
                // Try a shorter one.
            }
        }
        return accepted;
    }

    private static byte[] check(final KeyValueStore source) throws IOException {
        source.table("recreated", KeyCodec.INT, Codec.STRING);
        source.dropTable("recreated");
        source.createTable("recreated");
        final TypedTable<Long, byte[]> users = source.table("users", KeyCodec.LONG, Codec.BYTES);
        for (long id = 0; id < 100; id++) {
            users.put(id, new byte[3_000], id == 0 ? TimeToLive.NONE : Duration.ofHours(id));
        }
        final ByteArrayOutputStream out = new ByteArrayOutputStream() {
            @Override
            public void write(final byte[] bytes, final int offset, final int length) {
                users.put(100L + size(), new byte[1]);
                super.write(bytes, offset, length);
            }
        };
        assertEquals(101, source.exportTo(out).rows(), "the users and their codecs, but nothing that was written meanwhile");
        final byte[] export = out.toByteArray();

        try (Cairn copy = Cairn.temporary()) {
            copy.table("users", KeyCodec.LONG, Codec.STRING);
            assertThrows(IllegalArgumentException.class, () -> copy.importFrom(new ByteArrayInputStream(export), true));
            assertEquals(0, copy.table("users").count());
            copy.dropTable("users");
            assertTrue(assertThrows(IOException.class, () -> copy.importFrom(new ByteArrayInputStream(export, 0, export.length - 1), false))
                .getMessage().contains("is truncated"));
            assertThrows(IllegalStateException.class, () -> copy.importFrom(new ByteArrayInputStream(export), false));
            assertEquals(101, copy.importFrom(new ByteArrayInputStream(export), true).rows());

            assertThrows(IllegalArgumentException.class, () -> copy.table("users", KeyCodec.DOUBLE, Codec.BYTES));
            assertEquals(users.getRow(2L).expiry(), copy.table("users", KeyCodec.LONG, Codec.BYTES).getRow(2L).expiry());
            assertEquals(100, copy.table("users").count());
            assertEquals(0, copy.table("recreated", KeyCodec.UUID, Codec.BYTES).count());
        }
        return export;
    }
}
