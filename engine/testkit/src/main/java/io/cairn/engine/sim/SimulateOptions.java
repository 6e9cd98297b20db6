package io.cairn.engine.sim;

import picocli.CommandLine.Option;

/**
 * The options that select seeds and defects, and their meaning. {@link SimulateCommand} includes them through picocli. {@link Simulate} must run
 * without that optional library and calls {@link #parse}, so this class may use only its annotations.
 */
final class SimulateOptions {
    private static final long DEFAULT_LAST_SEED = 100;

    @Option(names = "--seed", paramLabel = "N", description = "Run one seed. If it fails, its faults are shrunk to a minimal case.")
    Long seed;

    @Option(names = "--seeds", paramLabel = "A..B", description = "Seeds from A to B (default: 1..100, or no last seed with --minutes).")
    private String seeds;

    @Option(names = "--minutes", paramLabel = "M", description = "Run seeds for this many minutes, or until the end of --seeds if it is given.")
    double minutes;

    @Option(names = "--trace", description = "Print each seed's trace hash, which is the same on every machine for the same code.")
    boolean trace;

    @Option(names = "--timers", description = "Run a custom state machine with timers and events in place of the key-value machine.")
    boolean timers;

    @Option(names = "--defects", description = "Inject known bugs into the product, one at a time; the simulator must detect each.")
    private boolean defects;

    @Option(names = "--defect", paramLabel = "NAME", description = "Inject only the bugs whose name matches this regular expression.")
    String defect;

    /** The most seeds that are tried for one defect. */
    int seedsMax = Integer.MAX_VALUE;

    /** The seeds to run, including both ends. */
    record Range(long first, long last) {
    }

    /** @throws IllegalArgumentException if an option is unknown, or its value is missing or invalid. */
    static SimulateOptions parse(final String... args) {
        final SimulateOptions options = new SimulateOptions();
        for (int i = 0; i < args.length; i++) {
            switch (args[i]) {
                case "--seed" -> options.seed = Long.parseLong(value(args, ++i));
                case "--seeds" -> options.seeds = value(args, ++i);
                case "--minutes" -> options.minutes = Double.parseDouble(value(args, ++i));
                case "--trace" -> options.trace = true;
                case "--timers" -> options.timers = true;
                case "--defects" -> options.defects = true;
                case "--defect" -> options.defect = value(args, ++i);
                case "--within" -> options.seedsMax = Integer.parseInt(value(args, ++i));
                default -> throw new IllegalArgumentException("unknown option '" + args[i] + "'");
            }
        }
        return options;
    }

    private static String value(final String[] args, final int index) {
        if (index == args.length) {
            throw new IllegalArgumentException(args[index - 1] + " needs a value");
        }
        return args[index];
    }

    boolean injectsDefects() {
        return defects || defect != null;
    }

    /** @throws IllegalArgumentException if {@code --seeds} is not a range. */
    Range range() {
        if (seeds == null) {
            final Range untimed = seed == null ? new Range(1, DEFAULT_LAST_SEED) : new Range(seed, seed);
            return minutes > 0 ? new Range(untimed.first(), Long.MAX_VALUE) : untimed;
        }
        try {
            final String[] ends = seeds.split("\\.\\.", 2);
            return new Range(Long.parseLong(ends[0]), Long.parseLong(ends[1]));
        } catch (final NumberFormatException | IndexOutOfBoundsException ex) {
            throw new IllegalArgumentException("--seeds must be like 1..100, not '" + seeds + "'", ex);
        }
    }
}
