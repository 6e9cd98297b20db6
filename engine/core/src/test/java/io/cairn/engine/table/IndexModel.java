package io.cairn.engine.table;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.wal.io.SimulatedStorageIo;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A table of users with two indexes, and the comparison of those with a sorted map. */
final class IndexModel {
    static final Codec<User> USERS = Codec.STRING.<User>map(user -> (user.email() == null ? "-" : user.email()) + "," + user.age(), text -> {
        final String[] fields = text.split(",");
        return new User("-".equals(fields[0]) ? null : fields[0], Integer.parseInt(fields[1]));
    }).named("user");
    static final Index<User, String> EMAIL = Index.unique("email", KeyCodec.STRING, User::email);
    static final Index<User, Integer> AGE = Index.of("age", KeyCodec.INT, User::age);

    /** A user without an email is not in that index. */
    record User(String email, int age) {
        /** Few emails, so that they collide. Some are empty, or prefixes of others, or have a zero byte. */
        static User random(final SplittableRandom random) {
            final int kind = random.nextInt(40);
            return new User(kind < 4 ? null : "e".repeat(kind % 3) + "\0".repeat(kind / 3 % 2) + "x".repeat(kind / 6), random.nextInt(-2, 5));
        }
    }

    private IndexModel() {
    }

    static TypedTable<Long, User> open(final KeyValueStore store) {
        return store.table("users", KeyCodec.LONG, USERS, List.of(EMAIL, AGE));
    }

    static <K, V> List<Map.Entry<K, V>> allPages(final TableIndex<K, V, ?> index, final KeyRange range) {
        final List<Map.Entry<K, V>> rows = new ArrayList<>();
        String cursor = null;
        do {
            final TableIndex.Page<K, V> page = index.page(range, cursor);
            assertTrue(range.limit() == KeyRange.UNLIMITED || page.rows().size() <= range.limit());
            rows.addAll(page.rows());
            cursor = page.cursor();
        } while (cursor != null);
        return rows;
    }

    static void importRows(final KeyValueStore store, final NavigableMap<Long, User> rows) {
        importRows(store, rows, USERS);
    }

    static void importRows(final KeyValueStore store, final NavigableMap<Long, User> rows, final Codec<User> codec) {
        final ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); HandDrivenCluster source = new HandDrivenCluster(Path.of("/source"), 1, 1)) {
            source.disk(0, disk);
            try (KeyValueStore other = source.launchAlone(0).keyValueStore()) {
                other.table("users", KeyCodec.LONG, codec).putAll(rows);
                other.exportTo(file);
            }
            store.importFrom(new ByteArrayInputStream(file.toByteArray()), true);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    static void assertMatches(final NavigableMap<Long, User> model, final TypedTable<Long, User> users) {
        assertEquals(List.copyOf(model.entrySet()), users.scan(KeyRange.all()));
        final List<Map.Entry<Long, User>> byAge = model.entrySet().stream().sorted(Comparator.comparing(row -> row.getValue().age())).toList();
        assertEquals(byAge, users.by(AGE).scan(KeyRange.all()));
        assertEquals(byAge, allPages(users.by(AGE), KeyRange.all().atMost(1 + byAge.size() / 10)));
        assertEquals(byAge.size(), users.by(AGE).count(KeyRange.all()));
        assertEquals(byAge.stream().filter(row -> row.getValue().age() >= 0 && row.getValue().age() < 3).limit(20).toList(),
            users.by(AGE).stream(KeyCodec.INT.between(0, 3).atMost(20)).toList());
        assertEquals(byAge.stream().filter(row -> row.getValue().age() == 0).toList(), users.by(AGE).findAll(0));
        final List<Map.Entry<Long, User>> byEmail = model.entrySet().stream().filter(row -> row.getValue().email() != null)
            .sorted(Comparator.comparing(row -> row.getValue().email(), Comparator.reverseOrder())).toList();
        assertEquals(byEmail, users.by(EMAIL).scan(KeyRange.all().reversed()));
        assertEquals(byEmail.stream().filter(row -> row.getValue().email().startsWith("e\0")).toList(),
            users.by(EMAIL).scan(KeyCodec.STRING.withPrefix("e\0").reversed()));
        for (final Map.Entry<Long, User> row : byEmail.subList(0, Math.min(40, byEmail.size()))) {
            assertEquals(row, users.by(EMAIL).get(row.getValue().email()));
            assertEquals(List.of(row), users.by(EMAIL).findAll(row.getValue().email()));
        }
        assertEquals(new TableIndex.Check(0, 0), users.by(EMAIL).check());
        assertEquals(new TableIndex.Check(0, 0), users.by(AGE).check());
    }
}
