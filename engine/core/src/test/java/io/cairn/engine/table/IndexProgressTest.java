package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.UncheckedRows;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A job queue beside a program that lacks its index: transactions commit, outdated entries go, and no work is repeated. */
@Timeout(120)
final class IndexProgressTest {
    /** The record, the import flag, and the headers of two lists. */
    private static final int ROWS_WITHOUT_ENTRIES = 4;

    private volatile Consumer<String> onFunction = state -> { };
    private final Index<String, String> byState = Index.of("state", KeyCodec.STRING, state -> {
        onFunction.accept(state);
        return state;
    });
    private final Cairn cairn = Cairn.temporary();
    private final TypedTable<Long, String> raw = cairn.table("jobs", KeyCodec.LONG, Codec.STRING);
    private final TypedTable<Long, String> jobs = cairn.table("jobs", KeyCodec.LONG, Codec.STRING, List.of(byState));
    private final KeyRange firstPending = byState.equalTo("pending").atMost(1);
    private int attempts;

    @AfterEach
    void close() {
        cairn.close();
    }

    private static List<Map.Entry<Long, String>> rows(final long from, final long to, final String state) {
        return LongStream.range(from, to).mapToObj(id -> Map.entry(id, state)).toList();
    }

    private long entryCount() {
        return cairn.table(KeyValueStore.INDEXES_TABLE).count() - ROWS_WITHOUT_ENTRIES;
    }

    /** @param meanwhile what another program does after the first attempt's lookup. */
    private long claim(final KeyRange range, final Runnable meanwhile) {
        attempts = 0;
        return cairn.transaction(tx -> {
            final long id = jobs.by(byState).in(tx).scan(range).get(0).getKey();
            if (++attempts == 1) {
                asAnotherCaller(meanwhile);
            }
            jobs.in(tx).put(id, "running");
            return id;
        });
    }

    @Test
    void shouldClaimInOneAttemptBehindMoreOutdatedEntriesThanATransactionCanScan() {
        jobs.putAll(rows(0, 903, "pending"));
        raw.putAll(rows(0, 300, "done"));
        assertEquals(300, claim(firstPending, () -> { }));
        assertEquals(1, attempts);
        raw.deleteRange(KeyCodec.LONG.between(301L, 601L));
        raw.deleteRange(KeyCodec.LONG.atLeast(603L));
        assertEquals(601, claim(firstPending, () -> { }));
        assertEquals(602, claim(firstPending.reversed(), () -> { }));
        assertEquals(1, attempts);
        assertEquals(jobs.count(), entryCount());
    }

    @Test
    void shouldDeleteOutdatedEntriesThatNoLookupMeets() {
        jobs.putAll(rows(0, 50, "new"));
        for (int round = 0; round < 50; round++) {
            raw.putAll(rows(round % 10 * 5, round % 10 * 5 + 5, "step " + round));
            assertEquals(List.of(), jobs.by(byState).findAll("pending"));
            assertTrue(entryCount() <= 100, entryCount() + " entries");
        }
    }

    @Test
    void shouldKeepTheEntryOfAnotherFunctionThatTheSampleMisses() {
        jobs.putAll(rows(0, 50, "done"));
        jobs.putAll(rows(51, 100, "pending"));
        jobs.put(50L, "held");
        final Index<String, String> changed = Index.of("state", KeyCodec.STRING, state -> state.replace("held", "late"));
        cairn.table("jobs", KeyCodec.LONG, Codec.STRING, List.of(changed)).by(changed).scan(KeyRange.all());
        assertEquals(rows(50, 51, "held"), jobs.by(byState).findAll("held"));
    }

    @Test
    void shouldConflictOnlyWithANotedRowThatChangesTheLookup() {
        jobs.putAll(rows(10, 13, "pending"));
        assertEquals(10, claim(firstPending, () -> raw.putAll(Map.of(1L, "done", 20L, "pending"))));
        assertEquals(1, attempts);
        assertEquals(11, claim(firstPending, () -> raw.putAll(rows(100, 2_200, "done"))));
        assertEquals(1, attempts);
        assertEquals(2, claim(firstPending, () -> raw.put(2L, "pending")));
        assertEquals(2, attempts);
    }

    @Test
    void shouldConflictWithANotedRowBeforeTheLastPageOfALookup() {
        jobs.putAll(rows(10, 20 + IndexReader.ROWS_MAX, "pending"));
        assertEquals(1, claim(byState.equalTo("pending"), () -> raw.put(1L, "pending")));
    }

    @Test
    void shouldConflictWithARowThatIsNotedOnlyForTheIndex() {
        jobs.put(10L, "pending");
        final TypedTable<Long, String> lacking = cairn.table("jobs", KeyCodec.LONG, Codec.STRING);
        assertEquals(1, claim(firstPending, () -> lacking.put(1L, "pending")));
    }

    @Test
    void shouldNotSeeARowThatAnEarlierLookupMissedInATransactionThatOnlyReads() {
        final Index<String, String> byOwner = Index.unique("owner", KeyCodec.STRING, state -> state);
        final TypedTable<Long, String> owned = cairn.table("jobs", KeyCodec.LONG, Codec.STRING, List.of(byState, byOwner));
        final List<Boolean> seen = cairn.transaction(tx -> {
            final boolean isFound = owned.by(byOwner).in(tx).get("by ada") != null;
            if (++attempts == 1) {
                asAnotherCaller(() -> UncheckedRows.put(raw, Map.of(1L, "by ada")));
            }
            return List.of(isFound, owned.in(tx).get(1L) != null);
        });
        assertEquals(seen.get(0), seen.get(1));
    }

    @ParameterizedTest
    @CsvSource({"2, done, 10, 1", "1, done, 10, 1", "2, pending, 2, 2", "1, pending, 1, 2"})
    void shouldJudgeAWriteBetweenTheCheckAndTheCommit(final long id, final String state, final long claimed, final int expectedAttempts) {
        jobs.put(10L, "pending");
        onFunction = seen -> {
            if ("held".equals(seen)) {
                onFunction = later -> { };
                asAnotherCaller(() -> raw.put(id, state));
            }
        };
        assertEquals(claimed, claim(firstPending, () -> raw.put(1L, "held")));
        assertEquals(expectedAttempts, attempts);
    }

    @Test
    void shouldConflictWithAMatchingRowThatTheBodyOverwritesOnlyAfterItsLookup() {
        cairn.runTransaction(tx -> {
            final long pending = jobs.by(byState).in(tx).count(firstPending);
            if (++attempts == 1) {
                asAnotherCaller(() -> raw.put(1L, "pending"));
            }
            raw.in(tx).put(1L, "saw " + pending);
        });
        assertEquals("saw 1", raw.get(1L));
    }

    @Test
    void shouldNotSweepAnEntryThatItsOwnCommitHasAsACondition() {
        final Index<String, String> byOwner = Index.unique("owner", KeyCodec.STRING, state -> state.startsWith("by ") ? state : null);
        final TypedTable<Long, String> owned = cairn.table("jobs", KeyCodec.LONG, Codec.STRING, List.of(byState, byOwner));
        owned.putAll(Map.of(1L, "by ada", 2L, "pending"));
        raw.delete(1L);
        onFunction = seen -> {
            if ("held".equals(seen)) {
                onFunction = later -> { };
                asAnotherCaller(() -> UncheckedRows.put(raw, Map.of(4L, "done")));
            }
        };
        cairn.runTransaction(tx -> {
            attempts++;
            owned.in(tx).put(owned.by(byState).in(tx).scan(firstPending).get(0).getKey(), "by ada");
            asAnotherCaller(() -> UncheckedRows.put(raw, Map.of(3L, "held")));
        });
        assertEquals(1, attempts);
    }

    /** The first thread stays in the function until each other one waits or has reached the function too. */
    @Test
    void shouldShareACatchUpBetweenWaitingLookups() throws InterruptedException, ExecutionException {
        jobs.put(-1L, "pending");
        jobs.by(byState).scan(firstPending);
        raw.putAll(rows(0, 600, "done"));
        final List<FutureTask<Integer>> lookups =
            Stream.generate(() -> new FutureTask<>(() -> jobs.by(byState).scan(firstPending).size())).limit(8).toList();
        final List<Thread> threads = lookups.stream().map(Thread::new).toList();
        final Set<Thread> indexing = ConcurrentHashMap.newKeySet();
        onFunction = state -> {
            if ("done".equals(state) && indexing.add(Thread.currentThread())) {
                Members.await(() -> indexing.size() > 1 ||
                    threads.stream().allMatch(thread -> indexing.contains(thread) || thread.getState() == Thread.State.TIMED_WAITING));
            }
        };
        threads.forEach(Thread::start);
        for (final FutureTask<Integer> lookup : lookups) {
            assertEquals(1, lookup.get());
        }
        assertEquals(1, indexing.size());
    }

    /** The load adds rows ahead of any reader of the notes and faster than it, but before the last note. */
    @Test
    @Tag("full")
    void shouldAnswerWhileALoadGoesOn() {
        final long rowsMax = 50_000;
        jobs.put(-1L, "pending");
        raw.putAll(rows(0, 1_000, "done"));
        raw.put(Long.MAX_VALUE, "done");
        final AtomicLong loaded = new AtomicLong(1_000);
        final AtomicLong calls = new AtomicLong();
        onFunction = state -> {
            if (calls.incrementAndGet() % 100 == 0 && loaded.get() < rowsMax) {
                asAnotherCaller(() -> raw.putAll(rows(loaded.get(), loaded.addAndGet(120), "done")));
            }
        };
        assertEquals(1, jobs.by(byState).count(firstPending));
        assertTrue(loaded.get() < rowsMax);
    }
}
