package io.cairn.engine.cli.options;

import io.cairn.engine.config.ValueType;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a positive duration, in the syntax of configuration files, into nanoseconds. */
public final class DurationNs implements ITypeConverter<Long> {
    @Override
    public Long convert(final String value) {
        try {
            final long durationNs = ValueType.DURATION.parseLong(value);
            if (durationNs <= 0) {
                throw new TypeConversionException("'" + value + "' is not above zero");
            }
            return durationNs;
        } catch (final NumberFormatException ex) {
            throw new TypeConversionException("'" + value + "' is not a duration such as 30s, 500ms or 10us");
        }
    }
}
