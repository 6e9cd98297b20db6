package io.cairn.engine.config;

/**
 * The type of a configuration value and how it is written.
 */
public enum ValueType {
    /** A size in bytes, written with the suffixes k, m, g or t (powers of 1,024; also kB, Mi, MiB and so on), or none. Example: 1.5g. */
    SIZE("bytes", "a size such as 64k, 16m or 1g"),
    /** A duration in nanoseconds, written with the suffixes ns, us, ms, s, m or min, h or d. */
    DURATION("nanoseconds", "a duration such as 500us, 10ms or 30s"),
    /** An integer. */
    INTEGER("", "a whole number"),
    /** A decimal number. */
    DECIMAL("", "a number such as 2 or 0.5"),
    /** True or false. */
    BOOLEAN("", "true or false"),
    /** One of a fixed set of words. */
    CHOICE("", "one of the listed words"),
    /** Any text, which may be empty. */
    TEXT("", "a text");

    private final String unit;
    private final String expected;

    ValueType(final String unit, final String expected) {
        this.unit = unit;
        this.expected = expected;
    }

    /** Returns the unit of the parsed value, or an empty string if the type has none. */
    public String unit() {
        return unit;
    }

    /**
     * Parses a value of this type, which must be {@link #SIZE}, {@link #DURATION} or {@link #INTEGER}.
     *
     * @return the value in its {@link #unit}.
     * @throws NumberFormatException if the text is not a valid value.
     */
    public long parseLong(final String text) {
        if (text.isEmpty()) {
            throw new NumberFormatException("empty");
        }
        final String number = Units.withoutSeparators(text);
        return switch (this) {
            case SIZE -> Units.sizeBytes(number);
            case DURATION -> Units.durationNs(number);
            case INTEGER -> Long.parseLong(number);
            default -> throw new IllegalStateException(this + " is not a whole number");
        };
    }

    String expected() {
        return expected;
    }
}
