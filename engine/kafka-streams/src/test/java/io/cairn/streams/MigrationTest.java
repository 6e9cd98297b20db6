package io.cairn.streams;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.HeadersBytesStore;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.TimestampedBytesStore;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.state.internals.OffsetCheckpoint;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Stores that are opened with other parameters than they were written with, or after RocksDB. */
class MigrationTest {
    private static final Bytes KEY = Bytes.wrap(new byte[] {'k'});
    private static final byte[] VALUE = "1234567890".getBytes();
    private static final long TIME = 1_700_000_000_000L;
    private static final long OFFSET = 41;

    @TempDir
    private Path directory;
    private StoreBench bench;

    @BeforeEach
    void setUp() {
        bench = new StoreBench(directory, Map.of());
    }

    private static void close(final StateStore store) {
        StoreBench.commit(store, OFFSET);
        store.close();
    }

    private void write(final KeyValueStore<Bytes, byte[]> store) {
        bench.openLogged(store).put(KEY, VALUE);
        close(store);
    }

    private void assertOpensWith(final byte[] value, final KeyValueStore<Bytes, byte[]> store) {
        assertArrayEquals(value, bench.openLogged(store).get(KEY));
        assertEquals(value == null ? -4 : OFFSET, store.committedOffset(StoreBench.CHANGELOG));
        store.close();
    }

    @Test
    void shouldConvertValuesAsKafkaDoes() {
        write(CairnStores.keyValueStore("steps").get());
        final byte[] timestamped = TimestampedBytesStore.convertToTimestampedFormat(VALUE);
        assertOpensWith(timestamped, CairnStores.timestampedKeyValueStore("steps").get());
        assertOpensWith(timestamped, CairnStores.timestampedKeyValueStore("steps").get());
        assertOpensWith(HeadersBytesStore.convertToHeaderFormat(timestamped), CairnStores.timestampedKeyValueStoreWithHeaders("steps").get());
        write(CairnStores.keyValueStore("at-once").get());
        assertOpensWith(HeadersBytesStore.convertFromPlainToHeaderFormat(VALUE), CairnStores.timestampedKeyValueStoreWithHeaders("at-once").get());
    }

    @Test
    void shouldRestoreWhatCannotBeConverted() {
        write(CairnStores.timestampedKeyValueStore("store").get());
        assertOpensWith(null, CairnStores.keyValueStore("store").get());
        write(CairnStores.keyValueStore("store").get());
        assertOpensWith(null, CairnStores.versionedKeyValueStore("store", Duration.ofHours(1)).get());
    }

    @Test
    void shouldRefuseToDiscardTheOnlyCopy() {
        final KeyValueStore<Bytes, byte[]> store = bench.open(CairnStores.timestampedKeyValueStore("store").get());
        store.put(KEY, VALUE);
        store.commit(Map.of());
        store.close();
        final String refusal = assertThrows(ProcessorStateException.class, () -> bench.open(CairnStores.keyValueStore("store").get())).getMessage();
        assertTrue(refusal.contains("format timestamped, which cannot be converted to plain, and it has no changelog"), refusal);
        assertArrayEquals(VALUE, bench.open(store).get(KEY));
        store.close();
    }

    private WindowStore<Bytes, byte[]> windows(final int minutes, final ValueFormat format, final Layout.Order order) {
        return bench.openLogged(CairnStores.window(
            CairnStores.windowParameters("windows", Duration.ofMinutes(minutes), Duration.ofSeconds(1), false, format, order)).get());
    }

    @Test
    void shouldKeepWindowsWhenRetentionOrderOrFormatChange() {
        final WindowStore<Bytes, byte[]> first = windows(60, ValueFormat.PLAIN, Layout.Order.KEY);
        for (int i = 0; i < 300; i++) {
            first.put(KEY, VALUE, TIME + i * 1_000L);
        }
        close(first);
        int minutes = 6;
        for (final Layout.Order order : List.of(Layout.Order.KEY, Layout.Order.INDEXED, Layout.Order.TIME, Layout.Order.KEY)) {
            final WindowStore<Bytes, byte[]> store = windows(minutes++, ValueFormat.TIMESTAMPED, order);
            assertEquals(OFFSET, store.committedOffset(StoreBench.CHANGELOG));
            try (var all = store.fetch(KEY, 0, Long.MAX_VALUE)) {
                for (int i = 0; i < 300; i++) {
                    assertEquals(TIME + i * 1_000L, all.next().key);
                    assertArrayEquals(TimestampedBytesStore.convertToTimestampedFormat(VALUE), store.fetch(KEY, TIME + i * 1_000L));
                }
                assertFalse(all.hasNext());
            }
            store.close();
        }
    }

    @Test
    void shouldKeepSessionsWhenRetentionAndFormatChange() {
        final SessionStore<Bytes, byte[]> first = bench.openLogged(CairnStores.sessionStore("sessions", Duration.ofMinutes(5)).get());
        first.put(new Windowed<>(KEY, new SessionWindow(TIME, TIME + 5)), VALUE);
        close(first);
        final SessionStore<Bytes, byte[]> store = bench.openLogged(CairnStores.sessionStoreWithHeaders("sessions", Duration.ofDays(1)).get());
        assertArrayEquals(HeadersBytesStore.convertToHeaderFormat(VALUE), store.fetchSession(KEY, TIME, TIME + 5));
        store.close();
    }

    @Test
    void shouldUseNeitherCopyAfterRocksDbRan() throws IOException {
        write(CairnStores.keyValueStore("store").get());
        final Path table = Files.createDirectories(directory.resolve("rocksdb/store"));
        final Path segment = Files.createDirectories(directory.resolve("store/store.60000"));
        final Path other = Files.createDirectories(directory.resolve("rocksdb/other"));
        final OffsetCheckpoint checkpoint = new OffsetCheckpoint(directory.resolve(".checkpoint").toFile());
        final TopicPartition otherChangelog = new TopicPartition("other", 0);
        checkpoint.write(Map.of(StoreBench.CHANGELOG, 99L, otherChangelog, 7L));
        assertOpensWith(null, CairnStores.keyValueStore("store").get());
        assertEquals(List.of(false, false, true), List.of(Files.exists(table), Files.exists(segment), Files.exists(other)));
        assertEquals(Map.of(otherChangelog, 7L), checkpoint.read());
    }

    @Test
    void shouldNotStartEmptyBesideTheOnlyCopyInRocksDb() throws IOException {
        final Path table = Files.createDirectories(directory.resolve("rocksdb/store"));
        final String refusal = assertThrows(ProcessorStateException.class, () -> bench.open(CairnStores.keyValueStore("store").get())).getMessage();
        assertTrue(refusal.contains("it has no changelog, so its data in " + table), refusal);
        Files.delete(table);
        final KeyValueStore<Bytes, byte[]> store = bench.open(CairnStores.keyValueStore("store").get());
        assertNull(store.get(KEY));
        store.close();
    }

    @Test
    void shouldNotHideWhatRocksDbWroteSinceCairnRanWithoutAChangelog() throws IOException {
        final KeyValueStore<Bytes, byte[]> store = bench.open(CairnStores.keyValueStore("store").get());
        store.put(KEY, VALUE);
        close(store);
        final Path table = Files.createDirectories(directory.resolve("rocksdb/store"));
        final String refusal = assertThrows(ProcessorStateException.class, () -> bench.open(store)).getMessage();
        assertTrue(refusal.contains("delete " + table + " to go back"), refusal);
        Files.delete(table);
        assertArrayEquals(VALUE, bench.open(store).get(KEY));
        store.close();
    }

    private static String evidence(final ValueFormat format, final byte[] value) {
        final FormatEvidence evidence = new FormatEvidence(Layout.entries(format));
        evidence.add(value);
        return evidence.isRefuted() ? "refuted" : evidence.isConfirmed() ? "confirmed" : "open";
    }

    @Test
    void shouldTellTheFormatsOfVersionOneApart() {
        final byte[] timestamped = ByteBuffer.allocate(Long.BYTES + VALUE.length).putLong(TIME).put(VALUE).array();
        final byte[] withHeaders = HeadersBytesStore.convertToHeaderFormat(timestamped);
        final byte[] count = ByteBuffer.allocate(Long.BYTES).putLong(100).array();
        final List<byte[]> values = List.of(VALUE, count, timestamped, withHeaders);
        assertEquals(List.of("refuted", "open", "confirmed", "open"),
            values.stream().map(value -> evidence(ValueFormat.TIMESTAMPED, value)).toList());
        assertEquals(List.of("refuted", "refuted", "refuted", "confirmed"),
            values.stream().map(value -> evidence(ValueFormat.HEADERS, value)).toList());
    }
}
