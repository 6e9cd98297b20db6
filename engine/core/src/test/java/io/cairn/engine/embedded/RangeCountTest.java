package io.cairn.engine.embedded;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

@Tag("full")
@Timeout(120)
final class RangeCountTest {
    private static final int BATCHES = 40;
    private static final Duration TIME_TO_LIVE = Duration.ofMinutes(2);
    private static final byte[] VALUE = {1};

    private final Random random = new Random(1);
    private final AtomicLong skippedMs = new AtomicLong();
    private final Deque<AutoCloseable> owned = new ArrayDeque<>();

    @TempDir
    private Path dir;

    @AfterEach
    void close() {
        CloseHelper.closeAll(owned);
    }

    private <T extends AutoCloseable> T own(final T resource) {
        owned.push(resource);
        return resource;
    }

    private EngineContext withClocks(final EngineContext context) {
        return context.clocks(
            () -> System.currentTimeMillis() + skippedMs.get(), () -> System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(skippedMs.get()));
    }

    private KeyValueStore embedded() {
        return own(own(StorageEngine.launch(withClocks(new EngineContext().dataDirectory(dir)))).keyValueStore());
    }

    @Test
    void shouldEqualAScanWhenEmbedded() {
        final KeyValueStore store = embedded();
        checkBeforeAndAfterExpiry(List.of(store, store.withTimeout(Duration.ofMinutes(30))));
    }

    @Test
    void shouldEqualAScanWhenRemoteOrOnAMember() {
        final Members members = own(new Members().engine(this::withClocks));
        members.launch(dir, false, 1);
        final KeyValueStore member = own(members.engine(members.leader()).keyValueStore());
        checkBeforeAndAfterExpiry(List.of(member, own(own(CairnClient.connect(members.context().timeout(Duration.ofHours(1)))).keyValueStore())));
    }

    private void checkBeforeAndAfterExpiry(final List<KeyValueStore> stores) {
        final KeyValueStore writer = stores.get(0);
        for (int i = 0; i < BATCHES; i++) {
            final WriteBatch batch = new WriteBatch();
            for (int row = 0; row < 100; row++) {
                batch.put(0, key(), VALUE, random.nextInt(4) == 0 ? TimeToLive.NONE : TIME_TO_LIVE);
            }
            writer.write(batch);
        }
        stores.forEach(this::check);
        skippedMs.addAndGet(2 * TIME_TO_LIVE.toMillis());
        // A cycle that has read the clocks already may give the first put the earlier time.
        writer.put(VALUE, VALUE);
        writer.put(VALUE, VALUE);
        // This version keeps the expired keys that are not evicted yet.
        final KeyValueStore pinned = own(stores.get(1).pin());
        stores.forEach(this::check);
        check(pinned);
        assertEquals(pinned.count(), pinned.<Long>transaction(transaction -> transaction.count(KeyRange.all())));
        stores.forEach(this::checkTransactions);
    }

    private void check(final KeyValueStore store) {
        for (int i = 0; i < 60; i++) {
            final KeyRange range = range();
            final long scanned = store.scanKeys(range).size();
            final long counted = i % 2 == 0 ? store.count(range) : store.await(store.countAsync(range));
            assertEquals(scanned, counted, range::toString);
            final byte[] key = key();
            assertEquals(store.get(key) != null, store.containsKey(key));
        }
        assertEquals(ApplyStatus.KEY_EMPTY, assertThrows(KeyValueException.class, () -> store.containsKey(new byte[0])).status());
    }

    private void checkTransactions(final KeyValueStore store) {
        for (int i = 0; i < 5; i++) {
            store.runTransaction(this::writeAndCheck);
            try (OpenTransaction open = store.begin()) {
                writeAndCheck(open);
                open.commit();
            }
        }
    }

    private void writeAndCheck(final Transaction transaction) {
        for (int i = 0; i < 4; i++) {
            transaction.put(key(), VALUE);
            transaction.delete(key());
            transaction.delete(transaction.scan(KeyRange.all().from(new byte[] {(byte)random.nextInt(8)}).atMost(1)).get(0).key());
            final KeyRange range = range();
            final long scanned = transaction.unchecked().scan(range).size();
            assertEquals(List.of(scanned, scanned), List.of(transaction.unchecked().count(range), transaction.count(range)), range::toString);
        }
    }

    /** Keys of a small alphabet are often prefixes of each other. */
    private byte[] key() {
        final byte[] key = new byte[1 + random.nextInt(5)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte)(random.nextInt(10) - 1);
        }
        return random.nextInt(200) == 0 ? Arrays.copyOf(key, Limits.KEY_BYTES_MAX) : key;
    }

    private KeyRange range() {
        KeyRange range = random.nextInt(3) == 0 ? KeyRange.prefix(Arrays.copyOf(key(), 1 + random.nextInt(2))) : KeyRange.all();
        range = random.nextInt(3) == 0 ? range.from(key()) : range;
        range = random.nextInt(3) == 0 ? range.through(key()) : range;
        range = random.nextInt(4) == 0 ? range.after(random.nextBoolean() ? key() : Arrays.copyOf(key(), Limits.KEY_BYTES_MAX)) : range;
        range = random.nextBoolean() ? range.reversed() : range;
        return random.nextInt(4) == 0 ? range.atMost(random.nextInt(3) * random.nextInt(200)) : range;
    }

    @Test
    void shouldConflictOnlyWhenTheCountChanges() {
        final KeyValueStore store = embedded();
        final TypedTable<Long, String> table = store.table("rows", KeyCodec.LONG, Codec.STRING);
        final KeyRange range = KeyCodec.LONG.between(0L, 10L);
        table.put(1L, "one");
        try (OpenTransaction kept = store.begin(); OpenTransaction lost = store.begin()) {
            for (final OpenTransaction each : List.of(kept, lost)) {
                assertEquals(1, table.in(each).count(range));
                table.in(each).put(20L, "outside");
            }
            table.put(1L, "another value");
            table.put(10L, "outside");
            assertEquals(1, table.in(kept).count(range));
            kept.commit();

            table.put(2L, "inside");

            assertThrows(TransactionConflictException.class, lost::commit);
        }
        assertEquals(2, table.count(range));
    }

    @Test
    void shouldNotLetAnOpenTransactionSeeTwoCountsOfOneRange() {
        final KeyValueStore store = embedded();
        try (OpenTransaction open = store.begin()) {
            assertEquals(0, open.count(KeyRange.prefix(VALUE)));
            store.put(VALUE, VALUE);

            assertThrows(TransactionConflictException.class, () -> open.count(KeyRange.prefix(VALUE)));
        }
    }
}
