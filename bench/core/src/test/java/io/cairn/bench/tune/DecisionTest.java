package io.cairn.bench.tune;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.engine.config.ConfigKeys;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Which value wins; without a clock or a disk. */
final class DecisionTest {
    private static final Tunable IDLE = new Tunable(ConfigKeys.IDLE_SEQUENCER, List.of("backoff", "yield", "busy-spin"), 100, "");
    private static final Tunable HUGE = new Tunable(ConfigKeys.STATE_HUGE_PAGES, List.of("false", "true"), 100, "");

    private static Sample sample(final long p50Ns, final long p99Ns, final long calls, final double cores) {
        final Latency latency = Latency.of(new long[] {p50Ns, p50Ns, p99Ns, p99Ns, p99Ns, p99Ns}, List.of());
        return new Sample(new Result("put", "open", 1L, 1, calls, latency, null, Map.of()), cores);
    }

    /** Turns with these medians, and ten times as much as the 99th percentile of each. */
    private static Measurements turns(final String value, final long... mediansNs) {
        return new Measurements(value, LongStream.of(mediansNs).mapToObj(nanos -> sample(nanos, 10 * nanos, 1_000, 0.5)).toList());
    }

    @Test
    void shouldKeepThePresentValueWhenTheTurnsDifferMoreThanTheMedians() {
        final Decision decision = Decision.choose(IDLE, List.of(turns("backoff", 100, 130, 120), turns("yield", 95, 118, 90)));

        assertEquals("backoff", decision.value());
        assertFalse(decision.isChanged());
        assertTrue(decision.reason().startsWith("stays backoff, nothing was faster"), decision.reason());
    }

    @Test
    void shouldChangeTheValueWhenTheMediansDifferMoreThanTheTurns() {
        final Decision decision = Decision.choose(IDLE, List.of(turns("backoff", 100, 130, 120), turns("yield", 80, 85, 88)));

        assertEquals("yield", decision.value());
        assertTrue(decision.reason().startsWith("changed from backoff to yield"), decision.reason());
    }

    @Test
    void shouldKeepThePresentValueWhenTheRangesTouchOrTheMediansAreClose() {
        assertEquals("backoff", Decision.choose(IDLE, List.of(turns("backoff", 100, 110, 120), turns("yield", 80, 90, 100))).value());
        assertEquals("yield", Decision.choose(IDLE, List.of(turns("backoff", 100, 110, 120), turns("yield", 80, 90, 99))).value());
        assertEquals("backoff", Decision.choose(IDLE, List.of(turns("backoff", 100, 100, 100), turns("yield", 98, 98, 98))).value());
    }

    @Test
    void shouldTakeWhatCostsLessWhenTwoValuesAreAsFast() {
        final Decision decision = Decision.choose(
            IDLE, List.of(turns("backoff", 100, 101, 102), turns("yield", 50, 52, 54), turns("busy-spin", 49, 51, 53)));

        assertEquals("yield", decision.value());
    }

    @Test
    void shouldTakeTheFastestWhenEachIsClearlyFasterThanTheOneBefore() {
        final Decision decision = Decision.choose(
            IDLE, List.of(turns("backoff", 100, 101, 102), turns("yield", 50, 52, 54), turns("busy-spin", 20, 21, 22)));

        assertEquals("busy-spin", decision.value());
    }

    @Test
    void shouldLookAtTheTailWhenTheMediansAreAlike() {
        final Measurements present = new Measurements("false",
            List.of(sample(100, 900, 1_000, 1), sample(102, 910, 1_000, 1), sample(104, 920, 1_000, 1)));
        final Measurements calm = new Measurements("true",
            List.of(sample(101, 300, 1_000, 1), sample(102, 310, 1_000, 1), sample(103, 320, 1_000, 1)));

        assertEquals("true", Decision.choose(HUGE, List.of(present, calm)).value());
    }

    @Test
    void shouldNotChooseByATailOfTooFewCalls() {
        final Measurements present = new Measurements("false", List.of(sample(100, 900, 60, 1), sample(102, 910, 60, 1)));
        final Measurements calm = new Measurements("true", List.of(sample(101, 300, 60, 1), sample(102, 310, 60, 1)));

        assertEquals("false", Decision.choose(HUGE, List.of(present, calm)).value());
    }

    @Test
    void shouldKeepThePresentValueWhenAShorterMedianIsPaidForWithTheTail() {
        final Measurements present = new Measurements("false",
            List.of(sample(100, 300, 1_000, 1), sample(102, 310, 1_000, 1), sample(104, 320, 1_000, 1)));
        final Measurements jumpy = new Measurements("true",
            List.of(sample(50, 900, 1_000, 1), sample(51, 910, 1_000, 1), sample(52, 920, 1_000, 1)));

        assertEquals("false", Decision.choose(HUGE, List.of(present, jumpy)).value());
    }

    @Test
    void shouldGiveMedianLowestAndHighestOfEachValue() {
        assertEquals("p50 120 ns (100 ns to 130 ns), p99 1.20 µs (1.00 µs to 1.30 µs), 0.50 cores", turns("a", 130, 100, 120).formatMetrics());
        assertEquals(110, turns("a", 130, 100, 120, 90).spread("p50").median());
    }

    @Test
    void shouldTakeTurnsAndGoOnWithTheBestSoFar() {
        final List<String> seen = new ArrayList<>();
        final TuneRun run = new TuneRun(2, (question, value, settings, turn) -> {
            seen.add(turn + ":" + settings.get("idle.sequencer") + '/' + settings.get("state.huge.pages"));
            return turn == 0 ? null : sample("yield".equals(value) ? 10 : 100, 1_000, 1_000, 0);
        });

        final List<Decision> decisions = run.decide(List.of(
            new Tunable(ConfigKeys.IDLE_SEQUENCER, List.of("backoff", "yield"), 100, ""),
            new Tunable(ConfigKeys.WAL_FORCE_METHOD, List.of("auto"), 100, "no reason"),
            HUGE), () -> true);

        assertEquals(List.of(
            "0:backoff/false", "0:yield/false", "1:backoff/false", "1:yield/false", "2:backoff/false", "2:yield/false",
            "0:yield/false", "0:yield/true", "1:yield/false", "1:yield/true", "2:yield/false", "2:yield/true"), seen);
        assertEquals(List.of("yield", "auto", "false"), decisions.stream().map(Decision::value).toList());
        assertEquals("stays auto, nothing else was tried; no reason", decisions.get(1).reason());
    }

    @Test
    void shouldLeaveWhatIsLeftWhenTheTimeIsUp() {
        final TuneRun run = new TuneRun(2, (question, value, settings, turn) -> {
            throw new AssertionError("no turn should be taken");
        });

        final Decision decision = run.decide(List.of(HUGE), () -> false).get(0);

        assertEquals("false", decision.value());
        assertTrue(decision.reason().contains("the time was up"), decision.reason());
    }

    @Test
    void shouldKeepACommentWhenWhatWasTypedHoldsTheEndOfALine() throws IOException {
        final String file = TunedFile.render(List.of("command: tune\ndurability=os"), "small", "group", List.of());

        final Properties settings = new Properties();
        settings.load(new StringReader(file));
        assertEquals(Map.of("profile", "small", "durability", "group"), settings);
    }
}
