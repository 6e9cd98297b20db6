package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.IndexDefinitions;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexModel.User;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Parts, batches and the spill file of a build, and the work of adding an index among many tables. */
@Tag("full")
final class IndexBuildTest {
    private static final class Kill extends Error {
        private static final long serialVersionUID = 1L;
    }

    private static TreeMap<Long, User> load(final Cairn cairn, final int count, final String padding) {
        final TreeMap<Long, User> model = new TreeMap<>();
        LongStream.range(0, count).forEach(key -> model.put(key, new User(Long.reverse(key) + padding, (int)key % 5)));
        cairn.table("users", LONG, USERS).putAll(model);
        return model;
    }

    /** Builds the index of ages, with a first part of about forty rows. */
    private static void buildInParts(final Cairn cairn, final Consumer<User> onRow) {
        final Index<User, Integer> observed = Index.of("age", KeyCodec.INT, user -> {
            onRow.accept(user);
            return user.age();
        });
        new IndexBuild<>(new IndexCatalog<>(cairn, new TypedRows<>(cairn.table("users"), LONG, USERS), cairn.table(KeyValueStore.INDEXES_TABLE),
            Map.of("age", IndexDefinitions.of(observed))), 2_400).run(List.of("age"), false);
    }

    @Test
    void shouldCompleteWhenEveryAttemptIsKilledEarly() {
        try (Cairn cairn = Cairn.temporary()) {
            final TreeMap<Long, User> model = load(cairn, 600, "");
            final TypedTable<Long, User> users = cairn.table("users", LONG, USERS, List.of(EMAIL, AGE.deferred()));
            for (int attempt = 0; !users.by(AGE).isComplete(); attempt++) {
                assertTrue(attempt < 8, "the build starts over");
                final Set<String> seen = new TreeSet<>();
                assertThrows(Kill.class, () -> buildInParts(cairn, user -> {
                    if (seen.add(user.email()) && seen.size() == 150) {
                        throw new Kill();
                    }
                }));
            }
            IndexModel.assertMatches(model, users);
        }
    }

    @Test
    void shouldWriteFewBatchesWhenTwoIndexesHaveTheOrderOfTheTable() {
        try (Cairn cairn = Cairn.temporary()) {
            final TreeMap<Long, User> model = new TreeMap<>();
            LongStream.range(1_000, 2_000).forEach(key -> model.put(key, new User("user" + key, (int)key)));
            cairn.table("users", LONG, USERS).putAll(model);
            final long before = cairn.sync();
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            assertTrue(cairn.sync() - before < 100);
            IndexModel.assertMatches(model, users);
        }
    }

    @Test
    void shouldCertifyAnIndexWhenATypedWriteOutdatesAnEntryBeforeItIsWritten() {
        try (Cairn cairn = Cairn.temporary()) {
            final TreeMap<Long, User> model = load(cairn, 20, "");
            final TypedTable<Long, User> users = cairn.table("users", LONG, USERS, List.of(EMAIL, AGE.deferred()));
            final User changed = new User("changed", 99);
            buildInParts(cairn, user -> {
                if (!changed.equals(model.put(0L, changed))) {
                    users.put(0L, changed);
                }
            });
            final IndexCatalog<?> catalog = IndexCatalog.find(users.raw());
            assertTrue(IndexCertificate.lists(new IndexCertificate(catalog).read(), catalog.read().find("age")));
            assertEquals(new TableIndex.Check(0, 0), users.by(AGE).check());
            IndexModel.assertMatches(model, users);
        }
    }

    @Test
    void shouldFindADuplicateWhenItsRowsAreInDifferentRunsOfTheSpillFile() {
        try (Cairn cairn = Cairn.temporary()) {
            final int count = 40_000;
            final TreeMap<Long, User> model = load(cairn, count, "x".repeat(900));
            final TypedTable<Long, User> plain = cairn.table("users", LONG, USERS);
            plain.put((long)count, model.get(0L));
            assertThrows(DuplicateKeyException.class, () -> IndexModel.open(cairn));
            plain.delete(0L);
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            assertEquals(new TableIndex.Check(0, 0), users.by(EMAIL).check());
            assertEquals(count, users.by(AGE).count(KeyRange.all()));
        }
    }

    @Test
    void shouldBuildWhenNoSpillFileCanBeCreated(@TempDir final Path dir) throws IOException {
        final BulkLoader.Options unusable = BulkLoader.Options.DEFAULT.withSpillDirectory(Files.createFile(dir.resolve("file")));
        final Index<User, String> wide = Index.of("wide", KeyCodec.STRING, user -> user.email() + "x".repeat(8_000));
        try (Cairn cairn = Cairn.temporary()) {
            final int count = load(cairn, 4_500, "").size();
            final KeyValueStore wrapper = (KeyValueStore)Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {KeyValueStore.class},
                (proxy, method, args) -> "bulkLoader".equals(method.getName()) ? cairn.bulkLoader(unusable) : method.invoke(cairn, args));
            final TypedTable<Long, User> users = cairn.table("users", LONG, USERS, List.of(wide.deferred()));
            TableOpening.open(wrapper, "users", LONG, USERS, List.of(IndexDefinitions.of(wide)));
            assertEquals(count, users.by(wide).count(KeyRange.all()));
        }
    }

    @Test
    void shouldExamineFewOtherTablesWhenAnEmptyTableGetsAnIndexAndAllForALargeOne() {
        try (Cairn cairn = Cairn.temporary()) {
            final int tableCount = 40;
            final List<Integer> ids =
                LongStream.range(0, tableCount).mapToObj(i -> cairn.table("t" + i, LONG, USERS, List.of(AGE)).raw().id()).toList();
            final KeyValueTable entries = cairn.table(KeyValueStore.INDEXES_TABLE);
            // Unlike dropTable, this leaves the records behind.
            LongStream.range(0, tableCount).forEach(i -> cairn.await(cairn.dropTableAsync("t" + i)));
            cairn.table("empty", LONG, USERS, List.of(AGE));
            assertEquals(tableCount - 8, ids.stream().filter(id -> entries.get(IndexRecord.key(id)) != null).count());
            load(cairn, tableCount, "");
            IndexModel.open(cairn);
            assertEquals(0, ids.stream().filter(id -> entries.get(IndexRecord.key(id)) != null).count());
        }
    }
}
