package io.cairn.bench.tune;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Tunes settings one at a time, each on top of the values chosen before. A setting's values are measured alternately (A B A B), so that changes in
 * the machine's speed affect all of them equally. Not thread-safe.
 */
public final class TuneRun {
    private final int runs;
    private final Turns turns;
    private final Map<String, String> settings = new LinkedHashMap<>();

    /** Performs one turn: a single measurement of one value of a setting. */
    @FunctionalInterface
    public interface Turns {
        /**
         * Runs an engine under load and returns the measurement, or null for the warm-up.
         *
         * @param settings all tuned settings by name, including the value under test.
         * @param run 0 for the warm-up; recorded runs are numbered from 1.
         */
        Sample runTurn(Tunable tunable, String value, Map<String, String> settings, int run);
    }

    /** Creates a tuner that records {@code runs} turns per value. */
    public TuneRun(final int runs, final Turns turns) {
        this.runs = runs;
        this.turns = turns;
    }

    /**
     * Tunes the settings in order and returns one decision for each.
     *
     * @param isTimeLeft checked before each setting; if it returns false, that setting keeps its current value.
     */
    public List<Decision> decide(final List<Tunable> questions, final BooleanSupplier isTimeLeft) {
        questions.forEach(tunable -> settings.put(tunable.key().name(), tunable.currentValue()));
        final List<Decision> decisions = new ArrayList<>();
        for (final Tunable tunable : questions) {
            final Decision decision = !tunable.hasAlternatives() ? Decision.untried(tunable) :
                isTimeLeft.getAsBoolean() ? tune(tunable) : Decision.untried(tunable.skipped("the time was up"));
            settings.put(tunable.key().name(), decision.value());
            decisions.add(decision);
        }
        return decisions;
    }

    private Decision tune(final Tunable tunable) {
        final Map<String, List<Sample>> samples = new LinkedHashMap<>();
        for (int run = 0; run <= runs; run++) {
            for (final String value : tunable.values()) {
                settings.put(tunable.key().name(), value);
                final Sample sample = turns.runTurn(tunable, value, new LinkedHashMap<>(settings), run);
                if (run > 0) {
                    samples.computeIfAbsent(value, ignored -> new ArrayList<>()).add(sample);
                }
            }
        }
        final List<Measurements> evidence = new ArrayList<>();
        samples.forEach((value, seen) -> evidence.add(new Measurements(value, List.copyOf(seen))));
        return Decision.choose(tunable, evidence);
    }
}
