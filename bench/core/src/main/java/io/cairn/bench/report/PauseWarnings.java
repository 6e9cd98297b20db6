package io.cairn.bench.report;

import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Gives the warning of {@link PauseReport} to output that is no {@link Document}. */
public final class PauseWarnings {
    private PauseWarnings() {
    }

    /** Returns the warning about these results, each with the effect on all its runs, or none. */
    public static List<String> of(final Collection<Result> merged) {
        final List<Result> results = List.copyOf(merged);
        return new PauseReport(new Document("", null, null, Map.of(), Map.of(), results, List.of(), List.of(results), Map.of())).warnings();
    }
}
