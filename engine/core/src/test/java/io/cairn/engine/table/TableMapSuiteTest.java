package io.cairn.engine.table;

import com.google.common.collect.testing.ConcurrentNavigableMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringSortedMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;
import junit.framework.TestResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Runs guava-testlib's suite for {@code ConcurrentNavigableMap}, with its derived suites for key sets, values, entries, sub-maps and descending maps.
 * These features are not declared, and the first two not by {@code ConcurrentSkipListMap} either:
 * <ul>
 * <li>null keys, values and queries: null means absent;</li>
 * <li>{@code FAILS_FAST_ON_CONCURRENT_MODIFICATION}: iterators are weakly consistent;</li>
 * <li>{@code SERIALIZABLE}: the map is a view of an open store.</li>
 * </ul>
 */
@Tag("soak")
final class TableMapSuiteTest {
    /** A test of the suite holds no more maps than this at once. */
    private static final int TABLES = 4;

    private static final class Generator extends TestStringSortedMapGenerator {
        private final List<TypedTable<String, String>> tables;
        private int created;

        Generator(final KeyValueStore store) {
            tables = IntStream.range(0, TABLES).mapToObj(i -> store.table("t" + i, KeyCodec.STRING, Codec.STRING)).toList();
        }

        @Override
        protected SortedMap<String, String> create(final Map.Entry<String, String>[] entries) {
            final TypedTable<String, String> table = tables.get(created++ % TABLES);
            table.deleteRange(KeyRange.all());
            table.putAll(Arrays.asList(entries));
            return table.asMap();
        }
    }

    @Test
    void shouldPassTheSuiteOfConcurrentNavigableMap() {
        try (Cairn cairn = Cairn.temporary()) {
            final TestResult result = new TestResult();
            ConcurrentNavigableMapTestSuiteBuilder.using(new Generator(cairn)).named("asMap")
                .withFeatures(MapFeature.GENERAL_PURPOSE, CollectionFeature.SUPPORTS_ITERATOR_REMOVE, CollectionFeature.KNOWN_ORDER,
                    CollectionSize.ANY)
                .createTestSuite().run(result);
            assertEquals(List.of(), Stream.of(result.errors(), result.failures()).flatMap(failures -> Collections.list(failures).stream()).limit(10)
                .map(failure -> failure.failedTest() + ": " + failure.thrownException()).toList());
            assertTrue(result.runCount() > 30_000, result.runCount() + " tests");
        }
    }
}
