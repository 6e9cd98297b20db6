package io.cairn.bench.tune;

import io.cairn.engine.config.ConfigKey;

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
        Sample take(Question question, String value, Map<String, String> settings, int run);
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
    public List<Decision> decide(final List<Question> questions, final BooleanSupplier isTimeLeft) {
        questions.forEach(question -> settings.put(question.key().name(), question.present()));
        final List<Decision> decisions = new ArrayList<>();
        for (final Question question : questions) {
            final Decision decision = !question.isOpen() ? Decision.untried(question) :
                isTimeLeft.getAsBoolean() ? ask(question) : Decision.untried(question.closed("the time was up"));
            settings.put(question.key().name(), decision.value());
            decisions.add(decision);
        }
        return decisions;
    }

    private Decision ask(final Question question) {
        final Map<String, List<Sample>> samples = new LinkedHashMap<>();
        for (int run = 0; run <= runs; run++) {
            for (final String value : question.values()) {
                final Sample sample = turns.take(question, value, with(question.key(), value), run);
                if (run > 0) {
                    samples.computeIfAbsent(value, ignored -> new ArrayList<>()).add(sample);
                }
            }
        }
        final List<Evidence> evidence = new ArrayList<>();
        samples.forEach((value, seen) -> evidence.add(new Evidence(value, List.copyOf(seen))));
        return Decision.of(question, evidence);
    }

    private Map<String, String> with(final ConfigKey key, final String value) {
        final Map<String, String> all = new LinkedHashMap<>(settings);
        all.put(key.name(), value);
        return all;
    }
}
