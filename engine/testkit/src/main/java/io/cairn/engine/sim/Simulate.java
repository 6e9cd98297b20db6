package io.cairn.engine.sim;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * A command-line runner for the simulator. It accepts {@code --seed N}, {@code --seeds A..B}, {@code --minutes M} and {@code --trace} (prints each
 * run's trace hash). With {@code --minutes} it runs seeds until the time is up, or until the end of {@code --seeds}. The exit code is 0 if every
 * invariant held in every run. Unlike {@link SimulateCommand}, it does not need the optional CLI module.
 *
 * <p>With {@code --defects} it injects each {@link Defect} into the product in turn, and {@code --defect PATTERN} selects defects by name. The exit
 * code is then 0 if every defect was caught. {@code --within N} limits the number of seeds tried for each defect.
 *
 * @hidden
 */
public final class Simulate {
    private static final long DEFAULT_LAST_SEED = 100;

    private long first = 1;
    /** The last seed of {@code --seeds}, or null if no range was given. */
    private Long rangeEnd;
    private boolean isOneSeed;
    private double minutes;
    private boolean isTracing;
    private boolean isHunting;
    private String defectName;
    private int seedsMax = Integer.MAX_VALUE;

    Simulate() {
    }

    /** Runs the simulator with the options described in the class comment, and exits the process. */
    public static void main(final String[] args) {
        final Simulate command = new Simulate();
        if (!command.parse(args)) {
            System.err.println("usage: simulate [--seed N | --seeds A..B] [--minutes M] [--trace] | " +
                "--defects [--within SEEDS] | --defect PATTERN [--within SEEDS]");
            System.exit(2);
        }
        try {
            final boolean hasPassed = command.isHunting ? hunt(command.defectName, command.seedsMax) : command.run();
            System.exit(hasPassed ? 0 : 1);
        } catch (final InterruptedException ex) {
            System.exit(1);
        }
    }

    /** Runs one seed. Returns the failure message, or null if every invariant held. */
    public static String failure(final long seed) {
        return failure(seed, Set.of());
    }

    /** Runs one seed like {@link #failure(long)}, with the given kinds of fault disabled. */
    static String failure(final long seed, final Set<String> without) {
        return new Simulation(seed, Reduction.NONE.withoutKinds(without)).outcome().failure();
    }

    /** Injects each defect whose name matches, or all if the pattern is null, and prints the results. Returns true if each was caught. */
    static boolean hunt(final String defectName, final int seedsMax) {
        final List<Defect> hunted = Defect.all().stream()
            .filter(defect -> defectName == null || defect.name().matches(defectName))
            .map(defect -> defect.within(seedsMax)).toList();
        if (hunted.isEmpty()) {
            System.err.println("no defect is called '" + defectName + "'");
            return false;
        }
        final long startNs = System.nanoTime();
        final List<Defects.Caught> caught = Collections.synchronizedList(new ArrayList<>());
        final boolean isEachCaught = new Defects(Defects.findRoot()).hunt(hunted, one -> {
            caught.add(one);
            System.out.println(one);
        });
        System.out.printf("%d of %d defects caught, in %.0f s%n",
            caught.stream().filter(Defects.Caught::isCaught).count(), hunted.size(), (System.nanoTime() - startNs) / 1e9);
        return isEachCaught;
    }

    boolean parse(final String[] args) {
        try {
            for (int i = 0; i < args.length; i++) {
                switch (args[i]) {
                    case "--seed" -> {
                        first = Long.parseLong(args[++i]);
                        isOneSeed = true;
                    }
                    case "--seeds" -> {
                        final String[] ends = args[++i].split("\\.\\.");
                        first = Long.parseLong(ends[0]);
                        rangeEnd = Long.parseLong(ends[1]);
                    }
                    case "--minutes" -> minutes = Double.parseDouble(args[++i]);
                    case "--trace" -> isTracing = true;
                    case "--defects" -> isHunting = true;
                    case "--defect" -> {
                        isHunting = true;
                        defectName = args[++i];
                    }
                    case "--within" -> seedsMax = Integer.parseInt(args[++i]);
                    default -> {
                        return false;
                    }
                }
            }
            return true;
        } catch (final IndexOutOfBoundsException | NumberFormatException ex) {
            return false;
        }
    }

    long lastSeed() {
        if (rangeEnd != null) {
            return rangeEnd;
        }
        return minutes > 0 ? Long.MAX_VALUE : isOneSeed ? first : DEFAULT_LAST_SEED;
    }

    private boolean run() throws InterruptedException {
        final PrintWriter err = new PrintWriter(System.err);
        final Campaign campaign = new Campaign(first, lastSeed(), 1, minutes, Integer.MAX_VALUE);
        (isTracing ? campaign.tracing() : campaign).run(() -> campaign.printNewFailures(err));
        campaign.printNewFailures(err);
        campaign.printResult(new PrintWriter(System.out));
        return campaign.failures().isEmpty();
    }
}
