package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * Tests a rolling upgrade of {@link VersionedCounters} from version 1 to 2 under faults. In addition to the checks for any custom machine, the
 * version must switch eventually, but only after all initial members have started with the new code. Single-threaded.
 */
final class UpgradeUnderTest implements MachineUnderTest {
    private static final int OLD_VERSION = 1;
    private static final int NEW_VERSION = 2;
    private static final int PADDING_MAX = 1_500;

    private final int initialMemberCount;
    private final Coverage coverage;
    private final UserMachineUnderTest<VersionedCounters> checks;
    /**
     * Bit masks of the initial members that have the new code installed, and that have started with it. Members that join later always run the new
     * code.
     */
    private long installedMask;
    private long upgradedMask;

    UpgradeUnderTest(final FaultMix mix, final Coverage coverage) {
        this.coverage = coverage;
        initialMemberCount = mix.members();
        final ClusterSimulation<VersionedCounters> simulation = new ClusterSimulation<>("counters", () -> new VersionedCounters(NEW_VERSION))
            .commands(UpgradeUnderTest::command)
            .queries(random -> new byte[] {(byte)random.nextInt(VersionedCounters.COUNTERS)});
        checks = new UserMachineUnderTest<>(simulation, member -> new VersionedCounters(runsOldCode(member) ? OLD_VERSION : NEW_VERSION));
    }

    /** Returns a random command. It is padded so that logs get compacted and lagging members need snapshots. */
    private static byte[] command(final SplittableRandom random) {
        final byte[] command = new byte[2 + random.nextInt(PADDING_MAX)];
        command[0] = (byte)random.nextInt(VersionedCounters.COUNTERS);
        command[1] = (byte)random.nextInt(100);
        return command;
    }

    @Override
    public void configure(final int member, final EngineContext context) {
        if (checks.machineVersion() == NEW_VERSION && Long.bitCount(upgradedMask) < initialMemberCount) {
            throw new AssertionError(
                "the machine's version was switched while only the members " + Long.toBinaryString(upgradedMask) + " (mask) had it");
        }
        upgradedMask |= installedMask & 1L << member;
        checks.configure(member, context);
    }

    @Override
    public boolean runsOldCode(final int member) {
        return member < initialMemberCount && (upgradedMask & 1L << member) == 0;
    }

    @Override
    public void installNewCode(final int member) {
        installedMask |= 1L << member;
    }

    @Override
    public boolean takesExtraLoad() {
        return false;
    }

    @Override
    public boolean isSettled() {
        return checks.machineVersion() == NEW_VERSION;
    }

    @Override
    public Workload newWorkload(final int client, final SplittableRandom random, final LongSupplier clock, final Coverage counts) {
        return checks.newWorkload(client, random, clock, counts);
    }

    @Override
    public void verify(final List<Integer> members) {
        checks.verify(members);
        coverage.add(Coverage.Event.MACHINE_UPGRADED, isSettled() ? 1 : 0);
    }

    @Override
    public long operationCount() {
        return checks.operationCount();
    }
}
