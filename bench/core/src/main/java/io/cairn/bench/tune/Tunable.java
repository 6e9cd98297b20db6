package io.cairn.bench.tune;

import io.cairn.engine.config.ConfigKey;

import java.util.List;

/**
 * A setting to tune and its candidate values. Immutable.
 *
 * @param values the current value, followed by the alternatives in order of increasing resource cost. Holds only the current value if the setting is
 *     not tried.
 * @param valueBytes the size of the values that are put while this setting is measured.
 * @param note a note for the report, or an empty string.
 */
public record Tunable(ConfigKey key, List<String> values, int valueBytes, String note) {
    /** Returns the setting's current value, as written in a configuration file. */
    public String currentValue() {
        return values.get(0);
    }

    /** Returns one of the values as {@code KEY=VALUE}. */
    public String label(final String value) {
        return key.name() + '=' + value;
    }

    /** Returns a copy without alternative values, with the reason as its remark. */
    public Tunable skipped(final String reason) {
        return new Tunable(key, List.of(currentValue()), valueBytes, reason);
    }

    /** Returns true if there are alternative values to compare with the current one. */
    public boolean hasAlternatives() {
        return values.size() > 1;
    }
}
