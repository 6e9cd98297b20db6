package io.cairn.engine.config;

import org.agrona.SystemUtil;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A configuration key, with its name, type, default, bounds and documentation. Immutable. */
public final class ConfigKey {
    private static final String AUTO = "auto";

    private final String name;
    private final ValueType type;
    private final String defaultValue;
    private final Bounds bounds;
    private final List<String> choices;
    private final String doc;
    private final String cost;

    private ConfigKey(
        final String name,
        final ValueType type,
        final String defaultValue,
        final Bounds bounds,
        final List<String> choices,
        final String doc,
        final String cost) {
        this.name = name;
        this.type = type;
        this.defaultValue = defaultValue;
        this.bounds = bounds;
        this.choices = choices;
        this.doc = doc;
        this.cost = cost;
    }

    private record Bounds(double min, double max, boolean powerOfTwo, boolean zeroIsOff, boolean hasAuto) {
        private static final Bounds NONE = new Bounds(0, Long.MAX_VALUE, false, false, false);
    }

    static ConfigKey size(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.SIZE, defaultValue, Bounds.NONE, List.of(), "", "");
    }

    static ConfigKey duration(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.DURATION, defaultValue, Bounds.NONE, List.of(), "", "");
    }

    static ConfigKey integer(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.INTEGER, defaultValue, Bounds.NONE, List.of(), "", "");
    }

    static ConfigKey decimal(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.DECIMAL, defaultValue, Bounds.NONE, List.of(), "", "");
    }

    static ConfigKey bool(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.BOOLEAN, defaultValue, Bounds.NONE, List.of("true", "false"), "", "");
    }

    /** Creates a boolean with the third value {@code auto}, which is not its default, and reads as true. */
    static ConfigKey boolOrAuto(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.BOOLEAN, defaultValue, Bounds.NONE, List.of("true", "false", AUTO), "", "");
    }

    static ConfigKey text(final String name, final String defaultValue) {
        return new ConfigKey(name, ValueType.TEXT, defaultValue, Bounds.NONE, List.of(), "", "");
    }

    static <E extends Enum<E>> ConfigKey choice(final String name, final Class<E> values, final E defaultValue) {
        final List<String> words = Stream.of(values.getEnumConstants()).map(ConfigKey::canonicalName).toList();
        return new ConfigKey(name, ValueType.CHOICE, canonicalName(defaultValue), Bounds.NONE, words, "", "");
    }

    /** Returns an enum constant as it is written in a configuration: in lower case, with hyphens. */
    static String canonicalName(final Enum<?> constant) {
        return canonicalName(constant.name());
    }

    static String canonicalName(final String written) {
        return written.strip().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    ConfigKey between(final String min, final String max) {
        final Bounds refined = new Bounds(number(min), number(max), bounds.powerOfTwo(), bounds.zeroIsOff(), bounds.hasAuto());
        return new ConfigKey(name, type, defaultValue, refined, choices, doc, cost);
    }

    ConfigKey powerOfTwo() {
        final Bounds refined = new Bounds(bounds.min(), bounds.max(), true, bounds.zeroIsOff(), bounds.hasAuto());
        return new ConfigKey(name, type, defaultValue, refined, choices, doc, cost);
    }

    ConfigKey zeroIsOff() {
        final Bounds refined = new Bounds(bounds.min(), bounds.max(), bounds.powerOfTwo(), true, bounds.hasAuto());
        return new ConfigKey(name, type, defaultValue, refined, choices, doc, cost);
    }

    /** Marks a number or boolean that behaves differently while it is not set. The value {@code auto} selects that behaviour. */
    ConfigKey auto() {
        final Bounds refined = new Bounds(bounds.min(), bounds.max(), bounds.powerOfTwo(), bounds.zeroIsOff(), true);
        return new ConfigKey(name, type, defaultValue, refined, choices, doc, cost);
    }

    boolean isAuto(final String value) {
        return bounds.hasAuto() && AUTO.equalsIgnoreCase(value);
    }

    /** Returns the default as the documentation names it. */
    String defaultText() {
        return bounds.hasAuto() ? AUTO : defaultValue.isEmpty() ? "empty" : defaultValue;
    }

    ConfigKey doc(final String sentence) {
        return new ConfigKey(name, type, defaultValue, bounds, choices, sentence, cost);
    }

    ConfigKey cost(final String sentence) {
        return new ConfigKey(name, type, defaultValue, bounds, choices, doc, sentence);
    }

    /** Returns the key's name. The corresponding system property has the prefix {@code cairn.}. */
    public String name() {
        return name;
    }

    /** Returns the type of the key's value. */
    public ValueType type() {
        return type;
    }

    /** Returns the value that applies if no profile, file, system property or code sets one, in the syntax of the configuration file. */
    public String defaultValue() {
        return defaultValue;
    }

    /** Returns a short description of what the key does. */
    public String doc() {
        return doc;
    }

    /** Returns a description of the trade-off of raising or lowering the value. */
    public String cost() {
        return cost;
    }

    /** Describes the allowed values, for example {@code 64k to 1g, a power of two}. */
    public String allowed() {
        if (type == ValueType.CHOICE || type == ValueType.BOOLEAN) {
            return String.join("|", choices);
        }
        if (type == ValueType.TEXT) {
            return type.expected();
        }
        final String min = format(bounds.min());
        final String range = bounds.max() == Bounds.NONE.max() ? "at least " + min : min + " to " + format(bounds.max());
        return range + (bounds.powerOfTwo() ? ", a power of two" : "") + (bounds.zeroIsOff() ? ", 0 = off" : "");
    }

    /** Normalises a choice, which may be written in any case and with underscores, and a number, which may have underscores or be {@code off}. */
    String normalized(final String value) {
        final String word = canonicalName(value);
        if (choices.isEmpty() && type != ValueType.TEXT) {
            return bounds.zeroIsOff() && "off".equals(word) ? "0" : Units.withoutSeparators(value);
        }
        return choices.contains(word) ? word : value;
    }

    /** Checks a value against the type and bounds. Returns the text for an error message, or null if the value is valid. */
    String validate(final String value) {
        return isAuto(value) ? null : switch (type) {
            case TEXT -> null;
            case CHOICE, BOOLEAN -> choices.contains(value) ? null : "is not " + String.join(", ", choices);
            default -> validateNumber(value);
        };
    }

    private String validateNumber(final String value) {
        final double parsed;
        try {
            parsed = number(value);
        } catch (final NumberFormatException ex) {
            return "is not " + type.expected();
        }
        if (bounds.zeroIsOff() && parsed == 0) {
            return null;
        }
        final boolean broken = bounds.powerOfTwo() && Long.bitCount((long)parsed) != 1;
        return broken || !(parsed >= bounds.min() && parsed <= bounds.max()) ? "is out of bounds; it takes " + allowed() : null;
    }

    long parseLong(final String value) {
        return type.parseLong(value);
    }

    private double number(final String value) {
        return type == ValueType.DECIMAL ? Double.parseDouble(value) : parseLong(value);
    }

    private String format(final double value) {
        return switch (type) {
            case SIZE -> SystemUtil.formatSize((long)value);
            case DURATION -> SystemUtil.formatDuration((long)value);
            case DECIMAL -> Double.toString(value);
            default -> Long.toString((long)value);
        };
    }

    @Override
    public String toString() {
        return name;
    }
}
