package io.cairn.bench.report;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

final class HtmlEscapingTest {
    private static final String MARKUP = "\"><i id=\"x\">&</i></script><!-- off %s";

    /** A report in which every free name and text is the given one, as it is read from a file. */
    private static Document report(final String name) {
        final Latency latency = Latency.of(new long[] {1, 2, 3, 4, 5, 6}, List.of());
        final List<Result> results = List.of(new Result(name, name, null, 1, 1, latency, null, Map.of(Result.VARIANT, name)));
        final Map<String, Object> facts = Map.of(name, name, "workload", name, "keys", List.of(name), "finishedAt", name, "method", name,
            "transport", name, "threads", name, "rate", name, "durabilityMeaning", name, "findings", List.of(name));
        final List<Baseline> floors = Stream.of(name, Baseline.FSYNC, Baseline.AERON_ROUND_TRIP, Baseline.CONCURRENT_FSYNC)
            .map(floor -> new Baseline(floor, latency, facts)).toList();
        final Timeline timeline = new Timeline(name, 10, List.of(5L), List.of(3L),
            List.of(new Timeline.Lane(name, 1, List.of(new Timeline.Event(1, 2, name)), true)),
            List.of(new Timeline.Spike(name, 1, 5, name, List.of(new Timeline.Overlap(name, 1, 2, name, false)))));
        final Document document = new Document(name, name, name, facts, facts, results, floors, List.of(results, results), facts)
            .withField(Timeline.FIELD, List.of(timeline.toJson())).withCaveat(name)
            .withField(Document.ENGINE_SETTINGS, Map.of(name, Map.of(name, name)))
            .withField(SeriesComparison.FIELD, List.of(new SeriesComparison(name, name, name, name,
                List.of(MetricComparison.ofAlternatingRuns(name, new Spread(1, 1, 1, 3), new Spread(2, 2, 2, 3), 1))).toJson()));
        return Document.fromJson(Json.read(Json.write(document.toJson())));
    }

    /** The tags with their attribute names. */
    private static List<String> tags(final String name, final int reports) {
        final String page = HtmlReport.render(Collections.nCopies(reports, report(name)), Collections.nCopies(reports, name));
        return Pattern.compile("<[^>]*>").matcher(page).results().map(tag -> tag.group().replaceAll("=\"[^\"]*\"", "")).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldHaveTheSameTagsWhateverTheNamesAre(final int reports) {
        assertEquals(tags("plain", reports), tags(MARKUP, reports));
    }

    @Test
    void shouldNotLetANameAddAStyleClass() {
        assertFalse(HtmlReport.render(List.of(report("cache off")), List.of("")).contains("f-cache off"));
    }
}
