package io.cairn.bench.election;

import io.cairn.bench.report.Json;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ElectionReportTest {
    private static final long MS = 1_000_000;

    private static Distribution distribution(final long... ms) {
        final long[] nanos = new long[ms.length];
        for (int i = 0; i < ms.length; i++) {
            nanos[i] = ms[i] * MS;
        }
        return new Distribution(nanos, 1_000 * MS);
    }

    @Test
    void shouldGiveMedianMeanAndRareValues() {
        final Distribution distribution = distribution(40, 10, 30, 20);
        assertEquals(List.of(20.0 * MS, 25.0 * MS, 40.0 * MS, 40.0 * MS), distribution.statistics());
        assertEquals(10 * MS, distribution.percentileNs(0));
        assertEquals(List.of(25.0, 10 * MS), distribution.curve().get(0));
        assertEquals(List.of(100.0, 40 * MS), distribution.curve().get(3));
    }

    @Test
    void shouldMarkWhatWasCutOffAsALowerBound() {
        final Distribution distribution = distribution(100, 200, 5_000);
        assertEquals(1, distribution.timedOutCount());
        assertEquals(2, distribution.curve().size(), "the curve ends where nobody watched any more");
        assertEquals("200.0", ElectionTable.formatMs(distribution.statistics().get(0), distribution, false));
        assertEquals(">433.3", ElectionTable.formatMs(distribution.statistics().get(1), distribution, true));
        assertEquals(">1,000", ElectionTable.formatMs(distribution.statistics().get(3), distribution, false));
    }

    @Test
    void shouldShowTheFiguresBesideThePapers() {
        final List<ElectionSeries> series = List.of(
            new ElectionSeries(TimeoutRange.FROM_12_TO_24, true, true, distribution(33, 44, 55), distribution(66, 77, 88)));
        final String table = ElectionTable.render(series);
        final String row = table.lines().toList().get(2).replaceAll(" +", " ");
        assertEquals("12-24 PreVote 44.0 44.0 55.0 55.0 30.0 34.7 86.9 151.6 77.0 77.0 88.0 88.0", row);
        final String page = ElectionPage.render(series, Map.of("seed", "<1>"));
        assertTrue(page.contains("<td>44.0</td>") && page.contains("<td>34.7</td>") && page.contains("&lt;1&gt;"), page);
        assertFalse(page.contains("http"), "the page needs no network");
        assertEquals(2, page.split("<path class=\"curve", -1).length - 1, "one curve and the paper's");
        assertTrue(Json.write(series.get(0).toJson()).contains("\"withoutWriteNs\""));
    }

    @Test
    void shouldHaveACumulativeDistributionForEachRangeOfTheFigure() {
        for (final TimeoutRange range : TimeoutRange.values()) {
            for (int i = 1; i < TimeoutRange.PERCENTILES.size(); i++) {
                assertTrue(range.paperNs(i) >= range.paperNs(i - 1), range + " is no cumulative distribution");
            }
        }
    }
}
