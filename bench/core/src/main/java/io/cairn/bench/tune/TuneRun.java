package io.cairn.bench.tune;

import io.cairn.engine.config.ConfigKey;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Tries one setting after the other, each with what the ones before it have come to. The values of one take turns, A B A B, so that what changes on
 * the machine meanwhile meets all of them. One thread.
 */
public final class TuneRun {
    private final int runs;
    private final Turns turns;
    private final Map<String, String> settings = new LinkedHashMap<>();

    /** Measures one value once. */
    @FunctionalInterface
    public interface Turns {
        /**
         * Runs an engine under load.
         *
         * @param settings all of them, by name, with this value.
         * @param run      0 for the warm-up, from 1 for what counts.
         * @return what was seen; null for the warm-up.
         */
        Sample take(Question question, String value, Map<String, String> settings, int run);
    }

    /**
     * Prepares a run.
     *
     * @param runs recorded turns of each value.
     */
    public TuneRun(final int runs, final Turns turns) {
        this.runs = runs;
        this.turns = turns;
    }

    /**
     * Asks all questions.
     *
     * @param questions  in their order.
     * @param isTimeLeft whether another question may begin.
     * @return one decision each.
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
