package io.cairn.bench.cli;

import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.workload.Notation;
import io.cairn.engine.config.ValueType;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Parses and validates option values in the notation of configuration profiles: sizes such as {@code 64m}, durations such as {@code 10s}, and counts
 * such as {@code 1m} or {@code 1000000}.
 */
public final class Converters {
    private static final long MINUTES_MAX = 24 * 60;

    private Converters() {
    }

    /** Returns the choice that is spelled like the text. */
    static <T> T choice(final String text, final List<T> choices, final Function<T, String> spelling) {
        return choices.stream().filter(choice -> spelling.apply(choice).equals(text.strip())).findFirst().orElseThrow(() ->
            new TypeConversionException("'" + text + "' is not one of " + choices.stream().map(spelling).collect(Collectors.joining(", "))));
    }

    /** Parses a positive duration of at most 24 hours into nanoseconds. */
    public static final class DurationNs implements ITypeConverter<Long> {
        @Override
        public Long convert(final String text) {
            try {
                if (text.isEmpty() || Character.isDigit(text.charAt(text.length() - 1))) {
                    throw new NumberFormatException(text);
                }
                final long nanos = ValueType.DURATION.parseLong(text);
                if (nanos < 1 || nanos > TimeUnit.MINUTES.toNanos(MINUTES_MAX)) {
                    throw new TypeConversionException("'" + text + "' is not between 1ns and " + MINUTES_MAX + "min");
                }
                return nanos;
            } catch (final NumberFormatException ex) {
                throw new TypeConversionException("'" + text + "' is not a duration: write it like 10s, 500ms, 2min");
            }
        }
    }

    /** Parses a positive size into bytes. */
    public static final class SizeBytes implements ITypeConverter<Long> {
        @Override
        public Long convert(final String text) {
            try {
                final long bytes = ValueType.SIZE.parseLong(text);
                if (bytes < 1) {
                    throw new TypeConversionException("'" + text + "' must be at least 1");
                }
                return bytes;
            } catch (final NumberFormatException ex) {
                throw new TypeConversionException("'" + text + "' is not a size: write it like 64m, 1g, 4096");
            }
        }
    }

    /** Parses a positive count. The suffixes k and m mean thousand and million. */
    public static final class Count implements ITypeConverter<Long> {
        @Override
        public Long convert(final String text) {
            try {
                return Notation.count(text, 1, Long.MAX_VALUE);
            } catch (final IllegalArgumentException ex) {
                throw new TypeConversionException("'" + text + "': " + ex.getMessage());
            }
        }
    }

    /** Parses {@code put} or {@code get} into a constant of {@link LoadOperation}. */
    static final class PutOrGet implements ITypeConverter<Integer> {
        @Override
        public Integer convert(final String text) {
            return choice(text, List.of(LoadOperation.PUT, LoadOperation.GET), LoadOperation::name);
        }
    }
}
