package io.cairn.bench.workload;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.HtmlReport;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.TextReport;
import io.cairn.bench.report.Timeline;
import io.cairn.bench.report.Work;
import io.cairn.bench.timeline.TimelineRecorder;
import io.cairn.engine.client.KeyValueTable.Row;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** One calling thread in virtual time, unless a test says otherwise. */
final class WorkloadRunnerTest {
    private static final long MS = 1_000_000;

    private final AtomicLong nowNs = new AtomicLong();
    private final AtomicLong calls = new AtomicLong();
    private final MapStore store = new MapStore();
    /** How long each call takes, by its number. */
    private LongUnaryOperator serviceNs = call -> 0;

    private final class MapStore implements SharedStore, SharedStore.Client {
        final ConcurrentSkipListMap<byte[], byte[]> rows = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

        @Override
        public byte[] get(final byte[] key) {
            nowNs.addAndGet(serviceNs.applyAsLong(calls.getAndIncrement()));
            return rows.get(key);
        }

        @Override
        public void put(final byte[] key, final byte[] value) {
            get(key);
            rows.put(key.clone(), value);
        }

        @Override
        public void putAll(final List<Row> batch) {
            batch.forEach(row -> rows.put(row.key(), row.value()));
        }

        @Override
        public void deleteAll(final List<byte[]> keys) {
            keys.forEach(rows::remove);
        }

        @Override
        public List<Row> scan(final byte[] from, final int rowsMax) {
            return rows.tailMap(from).entrySet().stream().limit(rowsMax).map(row -> new Row(row.getKey(), row.getValue())).toList();
        }

        /** Counts one key too many. */
        @Override
        public long count(final byte[] from, final byte[] to) {
            return rows.subMap(from, to).size() + 1;
        }

        /** Shows a complete value of the right key, but not the one that was put last. */
        @Override
        public List<Row> iterate(final byte[] from, final int rowsMax) {
            final byte[] stale = rows.get(from).clone();
            stale[stale.length / 2]++;
            return List.of(new Row(from, stale));
        }

        /** Loses every row but the first. */
        @Override
        public List<byte[]> replace(final List<Row> batch, final Duration timeToLive) {
            return Arrays.asList(rows.get(batch.get(0).key()), null);
        }

        @Override
        public String configuration() {
            return "a map";
        }

        @Override
        public void open(final Path directory, final boolean isSynced) {
        }

        @Override
        public Client newClient() {
            return this;
        }

        @Override
        public void close() {
        }
    }

    private Workload loaded(final String text) throws Exception {
        final Workload workload = WorkloadFile.parse("test", "keys = 600\n" + text);
        WorkloadLoader.load(store, workload, 1);
        WorkloadLoader.readAll(store, workload);
        return workload;
    }

    private WorkloadOutcome run(final String text) throws Exception {
        return new WorkloadRunner(store, loaded(text), 1, nowNs::get, nowNs::addAndGet).start(new SplittableRandom(1)).finish();
    }

    @Test
    void shouldChargeAStallToEveryCallThatWasDueDuringIt() throws Exception {
        serviceNs = call -> call == 300 ? 200 * MS : 0;

        final Result result = run("mix = get\nrate = 1000\nduration = 1s\nwarmup = 0").total("", Map.of());

        assertEquals(1_000, result.count());
        assertEquals(0, result.latency().p50());
        assertEquals(100 * MS, result.latency().p90(), 2 * MS);
        assertEquals(200 * MS, result.latency().max(), MS);
        assertFalse(result.isSaturated());
    }

    @Test
    void shouldShowOneSlowCallOfThreeRunsWithTheSameValueEverywhere() throws Exception {
        // This time is 528 ms as measured, and 529 ms at the resolution of a histogram.
        serviceNs = call -> call == 150 ? 528_490_000 : MS;
        final List<List<Result>> runs = new ArrayList<>();
        final Document measured;
        try (TimelineRecorder timelines = TimelineRecorder.start()) {
            for (int run = 1; run <= 3; run++) {
                final WorkloadOutcome outcome = run("mix = get\nduration = 100ms\nwarmup = 0");
                runs.add(outcome.results("closed", Map.of()));
                timelines.add("run " + run, false, false, outcome.trace());
            }
            final Result merged = Result.merge(runs.stream().map(results -> results.get(0)).toList());
            measured = timelines.addTo(new Document("run", null, null, Map.of(), Map.of(), List.of(merged), List.of(), runs, Map.of()));
        }

        final Document document = Document.fromJson(Json.read(Json.write(measured.toJson())));
        final Latency latency = document.results().get(0).latency();
        assertEquals(528_490_000, latency.max(), 528_490);
        assertEquals(latency.max(), latency.curve().get(latency.curve().size() - 1).get(1).longValue());
        final Timeline timeline = Timeline.readAll(document).get(1);
        assertEquals(latency.max(), Collections.max(timeline.worstNs()));
        assertEquals(latency.max(), timeline.spikes().get(0).latencyNs());
        final String text = TextReport.render(document);
        assertTrue(text.matches("(?s).*\nget, closed [^\n]* 529 ms .*\n +run 2 +get [^\n]* 529 ms .*"), text);
        final String page = HtmlReport.render(List.of(document), List.of(""));
        assertTrue(page.matches("(?s).*<tr><th>get, closed</th>(<td>[^<]*</td>){5}<td>529 ms</td>.*run 2 <span>max 529 ms: get, .*"));
    }

    @Test
    void shouldNotCarryTheBacklogOfTheWarmUpIntoTheMeasurement() throws Exception {
        serviceNs = call -> nowNs.get() < 100 * MS ? 10 * MS : 0;

        final Result result = run("mix = put\nrate = 1000\nduration = 1s\nwarmup = 100ms").total("", Map.of());

        assertEquals(1_000, result.count());
        assertEquals(0, result.latency().max());
    }

    @Test
    void shouldEndAndCountTheCallsNeverMadeWhenTheStoreCannotKeepUp() throws Exception {
        serviceNs = call -> 10 * MS;

        final Result result = run("mix = get 50%, put 50%\nrate = 1000\nduration = 1s\nwarmup = 0").total("", Map.of());

        assertEquals(1_000 * MS + WorkloadRunner.CATCH_UP_NS, nowNs.get());
        assertEquals(100, result.achievedRate(), 1);
        assertEquals(1_000 - calls.get(), result.extraFields().get(WorkloadOutcome.UNSENT));
        assertTrue(result.latency().p50() > 1_000 * MS, "most calls were never made, and waited for over a second");
        assertTrue(result.isSaturated());
    }

    @Test
    void shouldDrawOperationsByTheirShares() throws Exception {
        final List<Result> results =
            run("mix = get 70%, scan 10%, put 20%\nscan.rows = 2\nvalue.kind = json\nrate = 2000\nduration = 1s").results("", Map.of());

        assertEquals(List.of("all", "get", "scan of 2", "put"), results.stream().map(Result::operation).toList());
        results.forEach(result -> assertEquals(result.rate(), result.count(), 60));
        assertEquals(List.of(true, false, false, false), results.stream().map(Result::hasOwnRate).toList());
    }

    @Test
    void shouldAddAtTheTailAndDeleteAtTheHeadOfAQueueOverSeveralRuns() throws Exception {
        final Workload workload = loaded("key.order = ascending\nkey.size = 16-40\ndistribution = oldest\nmix = batch 10%, get 30%, delete 60%\n"
            + "rate = 1000\nduration = 1s\nwarmup = 0");
        final Map<String, Long> counts = new HashMap<>();

        for (int run = 0; run < 2; run++) {
            for (final Result result : new WorkloadRunner(store, workload, 1, nowNs::get, nowNs::addAndGet).start(new SplittableRandom(run)).finish()
                .results("", Map.of())) {
                counts.merge(result.operation(), result.count(), Long::sum);
                assertEquals(0L, result.extraFields().get(Work.MISSED));
            }
        }

        assertEquals(LongStream.range(counts.get("delete"), 600 + 10 * counts.get("batch of 10")).boxed().toList(),
            store.rows.keySet().stream().map(workload.newKeys()::number).toList());
        assertEquals(25, store.rows.keySet().stream().map(key -> key.length).distinct().count());
    }

    @Test
    void shouldGiveEachTransactionOfAQueueItsOwnKeyAwayFromTheDeletes() throws Exception {
        final KeyNumbers numbers = KeyNumbers.fromStore(store, loaded("key.order = ascending\ndistribution = oldest\nmix = transaction"));

        assertEquals(List.of(299L, 300L, 0L, 301L), Stream.of("TRANSACTION", "TRANSACTION", "DELETE", "TRANSACTION")
            .map(name -> numbers.next(Mix.Operation.valueOf(name), 0)).toList());
    }

    @Test
    void shouldCountReadsOfDeletedKeys() throws Exception {
        final Result gets =
            run("mix = get 50%, delete 50%\nkey.size = 12\nrate = 10k\nduration = 10ms\nwarmup = 5s").results("", Map.of()).get(1);

        assertEquals(0, store.rows.size());
        assertEquals(gets.count(), gets.extraFields().get(Work.MISSED));
        assertEquals(List.of(gets.count(), 0L), Stream.of(Work.ROWS_ASKED, Work.ROWS_FOUND).map(gets.extraFields()::get).toList());
    }

    @Test
    void shouldCountTheRowsThatScansReturn() throws Exception {
        final Result scans = run("mix = scan\nscan.rows = 600\nrate = 1000\nduration = 1s\nwarmup = 0").total("", Map.of());

        assertEquals(600_000L, scans.extraFields().get(Work.ROWS_ASKED));
        assertEquals(300_000, (Long) scans.extraFields().get(Work.ROWS_FOUND), 20_000, "a scan from a random key meets the end halfway");
    }

    @Test
    void shouldStopBeforeTheEndAndCountWhatWasPut() throws Exception {
        final Workload workload = loaded("mix = put\nkey.size = 20\nvalue.size = 100\nrate = 1000\nduration = 1h\nwarmup = 0");
        final CountDownLatch third = new CountDownLatch(3);
        serviceNs = call -> {
            third.countDown();
            return 0;
        };
        final WorkloadRunner runner = WorkloadRunner.start(store, workload, 1, new SplittableRandom(1));
        third.await();

        final Result result = runner.stop().total("", Map.of());

        assertEquals(List.of(calls.get(), calls.get(), 120 * calls.get()), List.of(result.count(), runner.calls(), runner.bytesPut()));
        assertEquals(0L, result.extraFields().get(WorkloadOutcome.UNSENT));
    }

    @Test
    void shouldTimeAClosedLoopFromTheStartOfEachCall() throws Exception {
        serviceNs = call -> MS;

        final Result result = run("mix = put\nvalue.size = 8\nduration = 1s").total("", Map.of());

        assertEquals(1_000, result.achievedRate(), 1);
        assertEquals(MS, result.latency().max(), MS / 100);
    }

    @Test
    void shouldShareTheRateAmongRealThreads() throws Exception {
        WorkloadRunner.run(store, loaded("mix = get\nrate = 1000\nduration = 3ms\nwarmup = 0"), 4, new SplittableRandom(1));

        assertEquals(3, calls.get());
    }

    @Test
    void shouldFailWhenACountAnIteratorOrATransactionIsWrong() {
        Map.of("count", "keys instead of", "iterate", "does not show the preceding put", "transaction\ntransaction.keys = 2", "is missing")
            .forEach((mix, words) -> {
                final Exception failure = assertThrows(IllegalStateException.class, () -> run("rate = 1000\nduration = 5ms\nmix = " + mix));
                assertTrue(failure.getMessage().contains(words), failure.getMessage());
            });
    }

    @Test
    void shouldGiveEachIteratingThreadItsOwnKeys() throws Exception {
        final KeyNumbers numbers = KeyNumbers.fromStore(store, loaded("mix = iterate"));

        for (int drawn = 0; drawn < 600; drawn++) {
            for (int thread = 0; thread < 7; thread++) {
                final long number = numbers.ownKey(drawn, thread, 7);
                assertTrue(number < 600 && number % 7 == thread, number + " for thread " + thread);
            }
        }
        assertThrows(IllegalArgumentException.class, () -> numbers.ownKey(0, 0, 601));
    }

    @Test
    void shouldStopAllRealThreadsAtTheFirstWrongAnswer() throws Exception {
        final Workload workload = loaded("mix = get\nrate = 1\nduration = 1h\nwarmup = 0");
        store.rows.clear();

        final Exception failure = assertThrows(IllegalStateException.class, () -> WorkloadRunner.run(store, workload, 4, new SplittableRandom(1)));

        assertTrue(failure.getMessage().contains("is missing"), failure.getMessage());
    }
}
