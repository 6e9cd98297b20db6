package io.cairn.engine.cli.kv;

import io.cairn.engine.client.KeyRange;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.Arrays;

/** The options that select a range of keys for {@code kv scan}, {@code kv count} and {@code kv delete}. A key must satisfy all of them. */
final class RangeOptions {
    @Option(names = "--prefix", paramLabel = "PREFIX", description = "Only keys with this prefix.")
    private String prefix;

    @Option(names = "--from", paramLabel = "KEY", description = "Only this key and those after it, in byte order.")
    private String from;

    @Option(names = "--to", paramLabel = "KEY", description = "Only the keys before this one, in byte order.")
    private String to;

    boolean isGiven() {
        return prefix != null || from != null || to != null;
    }

    /** Returns the range, in which an empty option sets no bound. */
    KeyRange range(final CommandLine command, final KvCommands.Format format) {
        final KeyRange range = KeyRange.prefix(bytes(prefix, format)).from(bytes(from, format)).to(bytes(to, format));
        if (range.to().length > 0 && Arrays.compareUnsigned(range.from(), range.to()) > 0) {
            throw new ParameterException(command, "--from=" + from + " is after --to=" + to + " in byte order; give the lower key as --from");
        }
        return range;
    }

    /** Like {@link #range}, but refuses an empty option, which is what an unset shell variable gives. */
    KeyRange rangeToDelete(final CommandLine command, final KvCommands.Format format) {
        final String empty = "".equals(prefix) ? "--prefix" : "".equals(from) ? "--from" : "".equals(to) ? "--to" : null;
        if (empty != null) {
            throw new ParameterException(command, empty + " is empty, so nothing was deleted; to delete every row, use --escaped --from '\\x00'");
        }
        return range(command, format);
    }

    private static byte[] bytes(final String text, final KvCommands.Format format) {
        return text == null ? new byte[0] : format.bytes(text);
    }
}
