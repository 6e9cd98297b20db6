package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.fixture.Members;
import net.openhft.chronicle.bytes.BytesIn;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.bytes.BytesOut;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Typed tables, embedded and through a remote client. */
final class TypedTableTest {
    private static final KeyCodec<Pair<String, Long>> BY_CUSTOMER = KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG);

    static final class Order implements BytesMarshallable {
        private String customer;
        private long cents;

        @Override
        public void writeMarshallable(final BytesOut<?> out) {
            out.writeUtf8(customer).writeLong(cents);
        }

        @Override
        public void readMarshallable(final BytesIn<?> in) {
            customer = in.readUtf8();
            cents = in.readLong();
        }
    }

    private static Order order(final String customer, final long cents) {
        final Order order = new Order();
        order.customer = customer;
        order.cents = cents;
        return order;
    }

    @Test
    void shouldWorkEmbedded() {
        try (Cairn cairn = Cairn.temporary(); ChangeStream changes = cairn.engine().subscribe(1)) {
            exercise(cairn, changes);
        }
    }

    @Test
    @Tag("full")
    void shouldWorkThroughARemoteClient(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
                ChangeStream changes = client.subscribe(1)) {
                exercise(store, changes);
            }
        }
    }

    private static void exercise(final KeyValueStore store, final ChangeStream changes) {
        final TypedTable<Long, Order> orders = new TypedTable<>(store.createTable("orders"), KeyCodec.LONG, Codec.marshallable(Order::new));
        final TypedTable<Pair<String, Long>, Long> index = new TypedTable<>(store.createTable("index"), BY_CUSTOMER, Codec.DECIMAL);
        for (final long id : new long[] {2, -1, 300}) {
            final Order order = order(id == 2 ? "adam" : "ada", 10 * id);
            store.transaction(tx -> {
                assertNull(orders.in(tx).get(id));
                orders.in(tx).put(id, order);
                index.in(tx).put(new Pair<>(order.customer, id), order.cents);
                return null;
            });
        }

        assertEquals(3, orders.scan(KeyRange.all()).size());
        assertEquals("adam", orders.get(2L).customer);
        assertFalse(orders.putIfAbsent(2L, order("", 0)));
        assertEquals(List.of(-1L, 2L), orders.scan(KeyCodec.LONG.between(-5L, 300L)).stream().map(Map.Entry::getKey).toList());
        final List<Map.Entry<Pair<String, Long>, Long>> ofAda =
            List.of(Map.entry(new Pair<>("ada", -1L), -10L), Map.entry(new Pair<>("ada", 300L), 3_000L));
        assertEquals(ofAda, index.scan(KeyCodec.STRING.startingWith("ada")));
        assertEquals(ofAda, store.transaction(tx -> index.in(tx).scan(KeyCodec.STRING.startingWith("ada"))));
        final List<Long> cents = new ArrayList<>();
        orders.forEach(KeyRange.all().reversed(), (id, order) -> cents.add(order.cents));
        assertEquals(List.of(3_000L, 20L, -10L), cents);
        assertTrue(orders.delete(2L));
        orders.raw().deleteRange(new byte[] {1}, new byte[0]);
        store.dropTable("index");
        store.dropTable("orders");

        final List<String> seen = new ArrayList<>();
        final KeyValueChanges handler = new KeyValueChanges(orders.watch(new TypedTable.Listener<>() {
            @Override
            public void onPut(final Long key, final Order value, final KeyValueChange change) {
                seen.add(change.kind() + " " + key + " " + value.cents);
            }

            @Override
            public void onDelete(final Long key, final KeyValueChange change) {
                seen.add(change.kind() + " " + key);
            }

            @Override
            public void onDeleteRange(final Predicate<Long> isDeleted, final KeyValueChange change) {
                seen.add(change.kind() + " " + isDeleted.test(300L));
            }
        }));
        Members.await(() -> changes.poll(handler, 100) >= 0 && seen.contains("DROP_TABLE true"));
        assertEquals(List.of("PUT 2 20", "PUT -1 -10", "PUT 300 3000", "DELETE 2", "DELETE_RANGE true", "DROP_TABLE true"), seen);
    }

    @Test
    void shouldFindNothingBeforeTheEmptyKey() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<String, String> table = new TypedTable<>(cairn, KeyCodec.STRING, Codec.STRING);
            table.put("\0", "zero", Duration.ofHours(1));

            assertEquals(List.of(), table.scan(KeyCodec.STRING.between("", "")));
            assertEquals(List.of(Map.entry("\0", "zero")), table.scan(KeyCodec.STRING.between("", "a")));
        }
    }
}
