package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Collects the reasons not to rely on a document's figures. Reports show them above the figures. */
public final class Caveats {
    /** The field of {@link Document#extraFields} that lists them. */
    static final String FIELD = "caveats";
    /** With fewer runs, ranges are too often apart by chance. */
    public static final int RUNS_MIN = 3;
    /** The warning for a comparison of fewer runs. */
    public static final String FEW_RUNS = "too few runs to tell a difference from chance; use --runs " + RUNS_MIN + " or more";

    private Caveats() {
    }

    /** Returns the warnings of different work, the recorded caveats, and the others that can be read from the figures. */
    static List<String> collect(final Document document) {
        final Set<String> caveats = new LinkedHashSet<>(workWarnings(SeriesComparison.readAll(document)));
        caveats.addAll(document.texts(FIELD));
        final Set<String> shortfalls = document.results().stream().flatMap(result -> result.rateWarnings().stream()).collect(Collectors.toSet());
        document.findings().stream()
            .filter(finding -> finding.startsWith(MachineFacts.BUSY_WARNING_PREFIX) || finding.startsWith(MachineFacts.IN_MEMORY)
                || shortfalls.contains(finding))
            .forEach(caveats::add);
        document.results().stream().filter(result -> compilerCores(result) > Result.COMPILER_CORES_SETTLED)
            .filter(result -> !Result.THROUGH_SNAPSHOT.equals(result.extraFields().get(Result.VARIANT)))
            .max(Comparator.comparingDouble(Caveats::compilerCores))
            .ifPresent(result -> caveats.add(String.format(Locale.ROOT,
                "compilation had not settled: it took %.0f %% of a core during %s; lengthen the warm-up", 100 * compilerCores(result),
                result.label())));
        caveats.addAll(new PauseReport(document).warnings());
        if (document.runs().size() < RUNS_MIN && ("tune".equals(document.command()) || !SeriesComparison.readAll(document).isEmpty())) {
            caveats.add(FEW_RUNS);
        }
        return List.copyOf(caveats);
    }

    private static List<String> workWarnings(final List<SeriesComparison> comparisons) {
        return comparisons.stream().flatMap(comparison -> comparison.workWarning().stream()).toList();
    }

    /** Returns the findings that are not shown as caveats. */
    static List<String> otherFindings(final Document document) {
        final List<String> caveats = collect(document);
        return document.findings().stream().filter(finding -> !caveats.contains(finding)).toList();
    }

    /** Returns the caveats of all documents, each with its document's name if there are several. */
    static List<String> collect(final Differences differences) {
        final List<String> caveats = new ArrayList<>(workWarnings(differences.comparisons()));
        for (int i = 0; i < differences.documents().size(); i++) {
            final String prefix = differences.prefix(i);
            collect(differences.documents().get(i)).forEach(caveat -> caveats.add(prefix + caveat));
        }
        if (differences.documents().size() > 1 && differences.documents().stream().anyMatch(document -> document.runs().size() < RUNS_MIN)) {
            caveats.add(FEW_RUNS);
        }
        return caveats;
    }

    private static double compilerCores(final Result result) {
        return result.extraFields().get(Result.COMPILER_CORES) instanceof final Number cores ? cores.doubleValue() : 0;
    }
}
