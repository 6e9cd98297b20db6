package io.cairn.engine.sim;

import java.util.List;
import java.util.stream.LongStream;

/** Completes the coverage of a campaign. Some events occur in one seed of hundreds, so only seeds whose faults favour a missing one are run. */
final class RareEvents {
    private static final int RUNS_MAX = 600;
    private static final int RUNS_AT_A_TIME = 4;

    private RareEvents() {
    }

    /** Runs further seeds from {@code firstSeed} on, and adds their counts, until no event is missing or the limit is reached. */
    static void reach(final Coverage coverage, final long firstSeed) {
        long nextSeed = firstSeed;
        for (int runs = 0; runs < RUNS_MAX && !coverage.missing().isEmpty(); runs += RUNS_AT_A_TIME) {
            final Coverage.Event wanted = coverage.missing().get(0);
            final long[] seeds = LongStream.iterate(nextSeed, seed -> seed + 1)
                .filter(seed -> favours(FaultMix.forSeed(seed), wanted)).limit(RUNS_AT_A_TIME).toArray();
            System.out.println("seeds " + seeds[0] + ".." + seeds[RUNS_AT_A_TIME - 1] + " that favour " + wanted);
            final List<Coverage> counts = LongStream.of(seeds).parallel().mapToObj(RareEvents::run).toList();
            counts.forEach(coverage::addAll);
            nextSeed = seeds[RUNS_AT_A_TIME - 1] + 1;
        }
    }

    private static Coverage run(final long seed) {
        final Simulation simulation = new Simulation(seed, Reduction.NONE);
        simulation.run();
        return simulation.coverage();
    }

    private static boolean favours(final FaultMix mix, final Coverage.Event event) {
        final Variant variant = mix.variant();
        final boolean isSynced = "group".equals(mix.durability());
        return switch (event) {
            case DAMAGE_ON_A_FULL_VOLUME -> variant.hasVolume() && isSynced && mix.weak() != 0 && mix.damageShare() > 0;
            case DAMAGE_BESIDE_A_FALLBACK -> mix.hasSnapshotDamage() && DrawnSettings.draw(mix).keepsFallback(true);
            case DAMAGE_WITHIN_PARITY, START_WITHOUT_PARITY -> mix.hasSnapshotDamage();
            case FALLBACK_GIVEN_UP -> variant.hasVolume() && variant.isSingleNode() && DrawnSettings.draw(mix).keepsFallback(true);
            case CRASH_ON_A_FULL_VOLUME, POWER_LOSS_ON_A_FULL_VOLUME -> variant.hasVolume() && isSynced && variant.isSingleNode();
            case TWO_LEADERS, READ_FROM_A_DEPOSED_LEADER -> variant.isApplication() && !variant.isUpgrade() && mix.members() >= 3 &&
                mix.partitionMeanNs() > 0 && mix.crashMeanNs() == 0 && mix.isClockDrifting() && mix.timeoutMaxMs() < 200;
            case FORMER_HOLDER_REFUSED, CRASH_BESIDE_A_LOCK, PARTITION_BESIDE_A_LOCK, BROKEN_LOCK_REPORTED -> LeaseScenario.isPartOf(mix);
            case BATCH_BOUNDED_BY_ITS_LEAVES -> variant.hasLargeBatches();
            case LONG_VALUE_CHECKED -> variant.hasLongValues();
            case SLOW_PATH_CHECKED -> variant.isSlowPath();
            default -> true;
        };
    }
}
