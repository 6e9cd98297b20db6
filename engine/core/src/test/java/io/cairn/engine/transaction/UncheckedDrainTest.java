package io.cairn.engine.transaction;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.UncheckedRows;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A transaction that takes the first row of an index again and again, through unchecked lookups. */
@Tag("full")
final class UncheckedDrainTest {
    private static final Index<Long, Long> BY_TIME = Index.unique("time", KeyCodec.LONG, time -> time);
    private static final ThreadMXBean THREADS = (ThreadMXBean)ManagementFactory.getThreadMXBean();
    private static final int ROWS = 600;

    private StorageEngine engine;
    private KeyValueStore store;
    private TypedTable<Long, Long> jobs;

    @BeforeEach
    void launch(@TempDir final Path dir) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
        store = engine.keyValueStore();
        jobs = store.table("jobs", KeyCodec.LONG, KeyCodec.LONG, List.of(BY_TIME));
        jobs.putAll(LongStream.range(0, ROWS).boxed().collect(Collectors.toMap(id -> id, id -> 10 * id)));
    }

    @AfterEach
    void close() {
        store.close();
        engine.close();
    }

    private long first(final Transaction view, final KeyRange range) {
        return jobs.by(BY_TIME).in(view).scan(range.atMost(1)).get(0).getKey();
    }

    /** Each entry that a lookup reads is copied on its caller's thread, so the allocated bytes count them. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadNoMoreForTheLastRowsThanForTheFirstBesideOtherWrites(final boolean isReversed) {
        final long[] bytesPerHundred = new long[ROWS / 100];
        try (OpenTransaction tx = store.begin()) {
            for (int i = 0; i < ROWS; i++) {
                final long beforeBytes = THREADS.getCurrentThreadAllocatedBytes();
                final long id = first(tx.unchecked(), isReversed ? KeyRange.all().reversed() : KeyRange.all());
                bytesPerHundred[i / 100] += THREADS.getCurrentThreadAllocatedBytes() - beforeBytes;
                assertEquals(isReversed ? ROWS - 1 - i : i, id);
                jobs.in(tx).delete(id);
                store.put(new byte[1], new byte[1]);
            }
            tx.commit();
        }
        assertEquals(0, jobs.by(BY_TIME).count(KeyRange.all()));
        assertTrue(bytesPerHundred[5] < 1.5 * bytesPerHundred[1], bytesPerHundred[1] + " bytes, and later " + bytesPerHundred[5]);
    }

    @Test
    void shouldFindItsOwnPutAmongTheDeletedRowsAndLeaveCheckedLookupsExact() {
        try (OpenTransaction tx = store.begin()) {
            LongStream.range(0, 20).forEach(jobs.in(tx)::delete);
            assertEquals(20, first(tx.unchecked(), KeyRange.all()));
            jobs.in(tx).put(-1L, 55L);
            assertEquals(-1, first(tx.unchecked(), KeyRange.all()));
        }
        try (OpenTransaction tx = store.begin()) {
            LongStream.range(0, 20).forEach(jobs.in(tx)::delete);
            assertEquals(20, first(tx.unchecked(), KeyRange.all()));
            assertEquals(20, first(tx, KeyRange.all()));
            jobs.put(-1L, 55L);
            assertThrows(TransactionConflictException.class, tx::commit);
        }
    }

    private static boolean isInCatchUp() {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith("IndexCatchUp")));
    }

    /** The function fails for the row during the first catch-up, which leaves it noted. */
    @Test
    void shouldFindANotedRowThatGetsItsEntryAmongTheDeletedRows() {
        final AtomicBoolean fails = new AtomicBoolean();
        final Index<Long, Long> flaky = Index.unique("time", KeyCodec.LONG, time -> {
            if (time == 185 && fails.get() && isInCatchUp()) {
                throw new IllegalStateException("not now");
            }
            return time;
        });
        final TypedTable<Long, Long> table = store.table("jobs", KeyCodec.LONG, KeyCodec.LONG, List.of(flaky));
        try (OpenTransaction tx = store.begin()) {
            LongStream.range(0, 20).forEach(table.in(tx)::delete);
            UncheckedRows.put(table, Map.of(-1L, 185L));
            fails.set(true);
            for (int lookup = 0; lookup < 2; lookup++) {
                assertEquals(List.of(Map.entry(-1L, 185L)), table.by(flaky).in(tx.unchecked()).scan(KeyRange.all().atMost(1)));
                fails.set(false);
                table.by(flaky).build();
            }
        }
    }
}
