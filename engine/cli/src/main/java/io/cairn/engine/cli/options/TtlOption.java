package io.cairn.engine.cli.options;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/** The {@code --ttl} option, shared by the commands that write keys. */
public final class TtlOption {
    private static final long NS_PER_MS = 1_000_000;

    @Option(names = "--ttl", paramLabel = "DURATION", converter = Millis.class,
        description = "Time to live of the keys that are set, such as 30s, 15m or 7d (default: they never expire).")
    private long ms = NO_EXPIRY;

    /** Parses a time to live into milliseconds. A unit is required, because a bare number would be read as nanoseconds. */
    public static final class Millis implements ITypeConverter<Long> {
        @Override
        public Long convert(final String value) {
            final long durationNs = new DurationNs().convert(value);
            if (durationNs < NS_PER_MS || Character.isDigit(value.charAt(value.length() - 1))) {
                throw new TypeConversionException("'" + value + "' is not a time to live: give at least 1ms, with its unit, such as 30s, 15m or 7d");
            }
            return durationNs / NS_PER_MS;
        }
    }

    /** Returns the time to live in milliseconds, or {@code NO_EXPIRY} if the keys never expire. */
    public long ms() {
        return ms;
    }
}
