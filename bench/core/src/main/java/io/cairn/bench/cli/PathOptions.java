package io.cairn.bench.cli;

import io.cairn.bench.cluster.NetworkPath;
import io.cairn.bench.cluster.Relay;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.util.Map;

/** Command-line options that put a cluster behind an emulated network path. */
final class PathOptions {
    private static final long QUEUE_BYTES_DEFAULT = 64 << 10;
    private static final long QUEUE_BYTES_MAX = 64 << 20;
    private static final long BITS_PER_SECOND_MIN = 100_000;

    @Option(names = "--delay", paramLabel = "TIME", converter = Converters.DurationNs.class,
        description = "Round-trip time between any two members, and between them and the client. Implies --processes.")
    private long roundTripNs;

    @Option(names = "--loss", paramLabel = "PERCENT", converter = Percent.class,
        description = "Percentage of datagrams dropped at random in each direction, such as 0.1. Implies --processes.")
    private Double lossPercent;

    @Option(names = "--bandwidth", paramLabel = "BITS", converter = Converters.Count.class,
        description = "Bits per second in each direction of each member's link, such as 20m. Implies --processes.")
    private long bitsPerSecond;

    @Option(names = "--queue", paramLabel = "SIZE", converter = Converters.SizeBytes.class,
        description = "With --bandwidth: bytes that may wait for a link before it drops datagrams (default: 64k).")
    private long queueBytes;

    /** Parses a percentage below 100, with or without the percent sign. */
    static final class Percent implements CommandLine.ITypeConverter<Double> {
        @Override
        public Double convert(final String text) {
            if (!text.matches("([0-9]{1,2}|[0-9]{0,2}[.][0-9]+)%?")) {
                throw new CommandLine.TypeConversionException("'" + text + "' is not a percentage below 100: write it like 1 or 0.1");
            }
            return Double.valueOf(text.replace("%", ""));
        }
    }

    boolean isEnabled() {
        return roundTripNs > 0 || lossPercent != null || bitsPerSecond > 0;
    }

    void check(final CommandLine commandLine) {
        DataOptions.require(commandLine, queueBytes == 0 || bitsPerSecond > 0, "--queue needs --bandwidth");
        DataOptions.require(commandLine, queueBytes <= QUEUE_BYTES_MAX, "--queue " + queueBytes + " is more than 64m");
        DataOptions.require(commandLine, bitsPerSecond == 0 || bitsPerSecond >= BITS_PER_SECOND_MIN,
            "--bandwidth " + bitsPerSecond + " is less than 100k bits per second: write 20m for 20 Mbit/s");
    }

    /** Returns the path, or null if no option asks for one. */
    NetworkPath toPath(final long seed) {
        return isEnabled() ? new NetworkPath(roundTripNs, lossPercent(), bitsPerSecond, queueBytes(), seed) : null;
    }

    private double lossPercent() {
        return lossPercent == null ? 0 : lossPercent;
    }

    private long queueBytes() {
        return queueBytes == 0 ? QUEUE_BYTES_DEFAULT : queueBytes;
    }

    void describe(final Map<String, Object> facts) {
        if (isEnabled()) {
            facts.put("delayMs", roundTripNs / 1e6);
            facts.put("lossPercent", lossPercent());
        }
        if (bitsPerSecond > 0) {
            facts.put("bitsPerSecond", bitsPerSecond);
            facts.put("queueBytes", queueBytes());
        }
    }

    /** Adds the relay's counts to a report, if there is a path. */
    Document withCounts(final Document document, final Relay.Counts counts) {
        return !isEnabled() ? document : document.withFinding(counts.toString())
            .withField("datagrams", Json.object("delayed", counts.delayed(), "lost", counts.lost(), "overflowed", counts.overflowed()));
    }
}
