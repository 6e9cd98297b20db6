package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Setting;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds values that are valid, but probably not read as they were meant. They cannot be refused, because existing files may contain them. */
final class LikelyMistakes {
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{[^}]*}|\\$\\(\\w+\\)|(?<![^/\\\\])\\$[A-Za-z_]\\w*|%[A-Za-z_]\\w+%");
    private static final Pattern WITHOUT_UNIT = Pattern.compile("0*[1-9]\\d{0,4}");

    private LikelyMistakes() {
    }

    static List<String> find(final Map<ConfigKey, Setting> settings) {
        final List<String> warnings = new ArrayList<>();
        for (final ConfigKey key : ConfigKeys.all()) {
            final Setting setting = settings.get(key);
            final String mistake = setting.isSetByUser() ? describe(key, setting.value()) : null;
            if (mistake != null) {
                warnings.add(key.name() + "=" + setting.value() + " (" + setting.origin() + ") " + mistake);
            }
        }
        return warnings;
    }

    private static String describe(final ConfigKey key, final String value) {
        if (key.type() == ValueType.TEXT) {
            final Matcher variable = VARIABLE.matcher(value);
            return variable.find() ? "is used literally, because Cairn replaces no variables; write the value of " + variable.group() +
                ", and first move any data that was stored under the literal name" : null;
        }
        // The lower bounds of all other sizes and durations refuse a number whose unit was forgotten.
        final boolean lacksUnit = key == ConfigKeys.STATE_CACHE_SIZE && WITHOUT_UNIT.matcher(value).matches();
        return lacksUnit ? "has no unit, and so means " + value + " bytes; add one, as in " + value + "m" : null;
    }
}
