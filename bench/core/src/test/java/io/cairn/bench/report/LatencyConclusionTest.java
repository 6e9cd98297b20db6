package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LatencyConclusionTest {
    private static final int CALLS = 10_000;
    private static final String BUSY = new OtherWork(2, 2).warning();

    @Test
    void shouldShowEachCallBesideRocksDbAndItsFloor() {
        assertEquals("""
            Time of one call on this machine (2 cores, ext4, --profile balanced), median of 3 runs.
            1,000,000 keys of 16 bytes, values of 100 bytes, random access. One thread, one call at a time.
            Floor: the least a call needs, without a store. * Rough: few calls, or it doubled between runs.

             p50 p99 p99.9 Cairn against RocksDB and the floor
            get Cairn 200 ns 200 ns 200 ns p50 2.00 × faster, p99 2.00 × faster
             RocksDB 400 ns 400 ns 400 ns
             floor 50 ns 50 ns 50 ns copy in memory; Cairn: 4.00 × this p50

            put without fsync Cairn 300 ns 300 ns 300 ns p50 3.00 × faster, p99 3.00 × faster
             RocksDB 900 ns 900 ns 900 ns
             floor 50 ns 50 ns 50 ns copy in memory; Cairn: 6.00 × this p50

            put with fsync Cairn 600 ns 600 ns 600 ns p50 as fast, p99 as fast
             RocksDB 600 ns 600 ns 600 ns
             floor 640 ns 640 ns 640 ns write and fsync; Cairn is at the floor

            put with fsync Cairn 960 ns 960 ns 960 ns p50 1.20 × slower, p99 1.20 × slower
            during a snapshot RocksDB 800 ns 800 ns 800 ns while it flushes its write buffer
             floor 640 ns 640 ns 640 ns write and fsync; Cairn: 1.50 × this p50

            put to 3 members Cairn 900 ns 900 ns 900 ns a Raft cluster on one thread, local UDP
            without fsync floor 300 ns 300 ns 300 ns UDP round trip; Cairn: 3.00 × this p50
            10,000 keys

            At p50, Cairn is faster than RocksDB for a get (2.00 ×) and a put without fsync (3.00 ×);
             RocksDB is faster than Cairn for a put during a snapshot (1.20 ×);
             neither store is clearly ahead for a put with fsync.
            """, LatencyScreen.render(fiveRows(3, 0)).replaceAll(" +", " "));
    }

    @Test
    void shouldHeadThePageWithTheSameVerdictAndNeverCallAFloorAWinner() {
        final String page = HtmlReport.render(List.of(fiveRows(3, 0)), List.of(""));

        assertEquals(page.indexOf("<p class=\"headline\">At p50, Cairn is faster"), page.indexOf("<p class=\"headline\">"));
        assertTrue(page.contains(new LatencyConclusion(fiveRows(3, 0)).verdict()));
        assertFalse(page.contains("is ahead of"));
    }

    @Test
    void shouldKeepADoubtInItsRowAndWarnOnlyOfABusyMachine() {
        final Document compiling = fiveRows(3, 0.5);
        final String text = TextReport.render(compiling);

        assertEquals(4, text.lines().filter(line -> line.matches(".* note +Java was still compiling.*")).count(), text);
        assertFalse(text.contains("warning:"), text);
        assertFalse(HtmlReport.render(List.of(compiling), List.of("")).contains("Do not rely"));
        assertTrue(LatencyScreen.render(compiling.withCaveat(BUSY)).startsWith("warning: the machine was busy"));
        assertTrue(HtmlReport.render(List.of(compiling.withCaveat(BUSY)), List.of("")).contains("Do not rely"));
    }

    @Test
    void shouldNoteTheCompilerOnlyIfMostRunsMetIt() {
        assertFalse(LatencyScreen.render(document(3, run -> List.of(result("get", 100, CALLS, run < 1 ? 0.5 : 0)))).contains("compiling"));
        assertTrue(LatencyScreen.render(document(3, run -> List.of(result("get", 100, CALLS, run < 2 ? 0.5 : 0)))).contains("compiling"));
    }

    @Test
    void shouldFitTheScreenWithAWarningAndADoubtInEveryRow() {
        final String screen = LatencyScreen.render(fiveRows(3, 0.5).withFinding(MachineFacts.IN_MEMORY).withCaveat(BUSY));

        assertEquals(5, screen.lines().filter(line -> line.contains(" note ")).count(), screen);
        assertTrue(screen.lines().count() <= 28 && screen.lines().allMatch(line -> line.length() <= 100), screen);
        assertTrue(screen.contains(" fsync reached no disk; Java was still compiling\n") && !screen.contains("…"), screen);
    }

    @Test
    void shouldSayWhyARowIsUndecided() {
        final Document peer = document(3, run -> List.of(result("get", 120 + 20 * run, CALLS, 0, Result.VARIANT, LatencyConclusion.PEER)));
        final Document own = document(3, run -> List.of(result("get", 100 + 20 * run, CALLS, 0)));
        final String screen = LatencyScreen.render(own.withField(LatencyConclusion.PEER, peer.toJson()));

        assertTrue(screen.contains(" p50 and p99 undecided: the runs overlap\n"), screen);
    }

    @Test
    void shouldNameNoWinnerAfterTooFewRuns() {
        final String screen = LatencyScreen.render(fiveRows(2, 0));

        assertTrue(screen.contains("too few runs to say who is ahead") && !screen.contains("faster"), screen);
    }

    @Test
    void shouldMarkFiguresWhoseRunsDisagreeOrHadFewCalls() {
        final String apart = LatencyScreen.render(document(3, run -> List.of(result("get", 100 + 60 * run, CALLS, 0))));
        final String few = LatencyScreen.render(document(3, run -> List.of(result("get", 100, CALLS - 1, 0))));

        assertTrue(apart.replaceAll(" +", " ").contains("Cairn 160 ns* 160 ns* 160 ns*\n"), apart);
        assertTrue(few.replaceAll(" +", " ").contains("Cairn 100 ns 100 ns 100 ns*\n"), few);
        assertTrue(few.contains("RocksDB was not measured"), few);
    }

    @Test
    void shouldWarnOnlyOfWhatOtherProcessesDoNow() {
        final List<String> afterABuild = List.of("cpu  90000 0 9000 10 0", "cpu0 0", "cpu1 0", "ctxt 1");
        final List<String> aSecondLater = List.of("cpu  90060 20 9020 60 50", "cpu0 0", "cpu1 0", "ctxt 2");
        assertNull(OtherWork.between(afterABuild, aSecondLater, 900_000_000, 1_000_000_000).warning());
        assertEquals("the machine was busy before this run (other processes used 0.9 of 2 cores): its figures are worth little",
            OtherWork.between(afterABuild, aSecondLater, 100_000_000, 1_000_000_000).warning());
    }

    private static Document fiveRows(final int runs, final double compilerCores) {
        final Document peer = document(runs, run -> List.of(
            result("put", 600, CALLS, 0, Result.VARIANT, LatencyConclusion.PEER),
            result("get", 400, CALLS, 0, Result.VARIANT, LatencyConclusion.PEER),
            result("put", 800, CALLS, 0, Result.VARIANT, LatencyConclusion.PEER_THROUGH_FLUSH),
            result("put without fsync", 900, CALLS, 0, Result.VARIANT, LatencyConclusion.PEER, "durability", "os")));
        final Document document = document(runs, run -> List.of(
            result("put", 600, CALLS, compilerCores),
            result("get", 200, CALLS, compilerCores),
            result("put", 960, CALLS, compilerCores, Result.VARIANT, Result.THROUGH_SNAPSHOT),
            result("put without fsync", 300, CALLS, compilerCores, "durability", "os"),
            result(LatencyConclusion.REPLICATED_PUT, 900, CALLS, compilerCores, "durability", "os", "members", 3L, "keys", 10_000L)));
        return Document.fromJson(Json.read(Json.write(document.withField(LatencyConclusion.PEER, peer.toJson()).toJson())));
    }

    private static Document document(final int runs, final IntFunction<List<Result>> ofRun) {
        final List<Baseline> floors = List.of(Baseline.of(Baseline.MEMORY_COPY, constant(50, CALLS)),
            Baseline.of(Baseline.GROUP_COMMIT + "Closed", constant(640, CALLS)), Baseline.of(Baseline.AERON_ROUND_TRIP, constant(300, CALLS)));
        return new Document("latency", "balanced", "group",
            Map.of("keys", 1_000_000L, "keyBytes", 16L, "valueBytes", 100L, "distribution", "uniform"),
            Map.of("cores", 2L, "fileSystem", "ext4"), ofRun.apply(0), floors, IntStream.range(0, runs).mapToObj(ofRun).toList(), Map.of());
    }

    private static Result result(final String operation, final long ns, final int calls, final double compilerCores, final Object... more) {
        final Map<String, Object> fields = Json.object(more);
        fields.putAll(Map.of("inFlight", 1L, Result.COMPILER_CORES, compilerCores));
        return new Result(operation, "closed", null, 1e9 / ns, calls, Latency.fromHistogram(constant(ns, calls)), 0.0, fields);
    }

    private static Histogram constant(final long latencyNs, final int calls) {
        final Histogram histogram = new Histogram(3);
        histogram.recordValueWithCount(latencyNs, calls);
        return histogram;
    }
}
