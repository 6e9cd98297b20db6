package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.text.TextForm;
import io.cairn.engine.cli.text.TextForm.Use;
import io.cairn.engine.client.KeyRange;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.Arrays;

/** The options that select a range of keys for {@code kv scan}, {@code kv count} and {@code kv delete}. A key must satisfy all of them. */
final class RangeOptions {
    @Option(names = "--prefix", paramLabel = "PREFIX", description = "Only keys with this prefix, or tuples with leading parts such as 'ada,'.")
    private String prefix;

    @Option(names = "--from", paramLabel = "KEY", description = "Only this key and those after it.")
    private String from;

    @Option(names = "--to", paramLabel = "KEY", description = "Only the keys before this one.")
    private String to;

    boolean isGiven() {
        return prefix != null || from != null || to != null;
    }

    /** Returns the range, in which an empty option sets no bound. */
    KeyRange range(final CommandLine command, final TextForm keys) {
        final KeyRange range = KeyRange.prefix(bytes(prefix, keys, Use.PREFIX)).from(bytes(from, keys, Use.BOUND)).to(bytes(to, keys, Use.BOUND));
        if (range.to().length > 0 && Arrays.compareUnsigned(range.from(), range.to()) > 0) {
            throw new ParameterException(command, "--from=" + from + " is after --to=" + to + " in key order; give the lower key as --from");
        }
        return range;
    }

    /** Refuses an empty option, which is what an unset shell variable gives. */
    void checkForDelete(final CommandLine command) {
        final String empty = "".equals(prefix) ? "--prefix" : "".equals(from) ? "--from" : "".equals(to) ? "--to" : null;
        if (empty != null) {
            throw new ParameterException(command, empty + " is empty, so nothing was deleted; to delete every row, use --escaped --from '\\x00'");
        }
    }

    /** Refuses a bound for {@code --escaped} that reads like a typed key, such as 900, because its bytes would select other rows. */
    void checkRawBounds(final CommandLine command, final TextForm keys) {
        for (final String bound : Arrays.asList(from, to)) {
            if (bound != null && !bound.contains("\\") && isStoredOtherwise(Arguments.encode(bound), keys)) {
                throw new ParameterException(command, "'" + bound + "' is a key of this table, but --escaped takes it as other bytes, so nothing " +
                    "was deleted; leave --escaped out, or write the bytes as \\xNN");
            }
        }
    }

    private static boolean isStoredOtherwise(final byte[] text, final TextForm keys) {
        try {
            final int mismatch = Arrays.mismatch(text, keys.parse(text, Use.BOUND));
            return mismatch >= 0 && mismatch < text.length;
        } catch (final CliFailure notAKey) {
            return false;
        }
    }

    /** Returns the stored bytes of an option, which are empty if it is missing or empty. */
    static byte[] bytes(final String text, final TextForm keys, final Use use) {
        return text == null || text.isEmpty() ? new byte[0] : keys.parse(Arguments.encode(text), use);
    }
}
