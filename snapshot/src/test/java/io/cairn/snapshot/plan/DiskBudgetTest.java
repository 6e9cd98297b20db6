package io.cairn.snapshot.plan;

import io.cairn.snapshot.plan.DiskBudget.State;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Checks the invariant of {@link DiskBudget} against generated inputs, of which {@code -Dbudget.inputs} sets the number. */
@Tag("full")
final class DiskBudgetTest {
    private static final int INPUTS = Integer.getInteger("budget.inputs", 1_000_000);
    /** A planner gets several inputs in a row, so that each previous state meets each input. */
    private static final int INPUTS_PER_PLANNER = 8;

    private final SplittableRandom random = new SplittableRandom(Long.getLong("budget.seed", 1));
    private PlanLimits limits;
    private Planner planner;
    private DiskUse use;
    private Measurements input;
    private Plan plan;
    private int number;

    @Test
    void shouldHoldItsInvariantForGeneratedInputs() {
        final Set<State> states = EnumSet.noneOf(State.class);
        int strictCount = 0;
        int excessCount = 0;
        for (number = 0; number < INPUTS; number++) {
            if (number % INPUTS_PER_PLANNER == 0) {
                start();
            }
            drawSizes(1L << random.nextInt(20, 44));
            drawConditions();
            final State previous = planner.budget.state();
            planner.plan();

            final boolean isBusy = plan.action != Plan.Action.NONE || input.isWriting || use.writingBytes > 0 || plan.awaitsFreeing;
            final boolean mayUseReserve = planner.budget.state().isExhausted() && (input.isFailing || !isBusy);
            checkGrowth();
            checkAnswer(isBusy || input.isCompacting || !previous.isShort());
            checkTerms();
            checkOtherFiles();
            checkWaiting(previous);
            if (!mayUseReserve) {
                checkShares();
                strictCount++;
            }
            states.add(planner.budget.state());
            excessCount += plan.excessBytes > 0 ? 1 : 0;
        }
        assertEquals(EnumSet.allOf(State.class), states);
        assertTrue(strictCount > INPUTS / 2 && excessCount > INPUTS / 1_000, strictCount + " without the exception, " + excessCount + " in excess");
    }

    @Test
    void shouldGrantExactlyTheContentThatFitsWithItsParity() {
        for (long bytes = 0; bytes < 1_000; bytes++) {
            assertEquals(bytes, DiskUse.withoutParity(DiskUse.withParity(bytes)));
            assertTrue(DiskUse.withParity(DiskUse.withoutParity(bytes)) <= bytes);
        }
    }

    @Test
    void shouldExceedTheLimitOnlyUntilTheNodeFirstFits() {
        planner = new Planner(new PlanLimits(0, 0, 0, 0, 0, 0, 1, FallbackMode.NONE, false, 0, 0), new WriteLimit());
        use = planner.budget.use;
        use.usedBytes = 600;
        use.liveStoredBytes = 600;
        assertTrue(planWith(600, 400).excessBytes > 200 && planner.plan.growthBytes == 0 && planner.plan.cleaningBytes > 0);
        assertEquals(0, planWith(300, 400).excessBytes);
        assertTrue(planner.plan.growthBytes > 0);
        assertEquals(0, planWith(300, 0).excessBytes);
    }

    @Test
    void shouldNotTakeTheSpaceOfSpilledPagesForALackOfCapacity() {
        planner = new Planner(new PlanLimits(0, 0, 0, 0, 0, 0, 1, FallbackMode.NONE, false, 0, 0), new WriteLimit());
        use = planner.budget.use;
        use.usedBytes = 600;
        use.liveStoredBytes = 600;
        use.freeBytes = 100;
        use.pageSpillBytes = 400;
        planner.plan();
        assertFalse(planner.budget.state().refusesGrowth(), planner.budget.state()::name);

        use.pageSpillBytes = 0;
        planner.plan();
        assertTrue(planner.budget.state().refusesGrowth(), planner.budget.state()::name);
    }

    @Test
    void shouldNotBlameViewsThatHoldNothing() {
        planner = new Planner(new PlanLimits(0, 0, 0, 0, 0, 0, 1, FallbackMode.NONE, false, 0, 0), new WriteLimit());
        use = planner.budget.use;
        use.usedBytes = 100;
        use.liveStoredBytes = 100;
        assertFalse(planWith(100, -500).isPinnedByViews);
        use.pinnedBytes = 500;
        assertTrue(planWith(100, -500).isPinnedByViews);
    }

    @Test
    void shouldLetACompactionCopyBesideAMandatoryFallback() {
        planner = new Planner(new PlanLimits(0, 0, 0, 0, 0, 0, 1, FallbackMode.MANDATORY, false, 0, 0), new WriteLimit());
        use = planner.budget.use;
        use.usedBytes = 600;
        use.liveStoredBytes = 600;
        use.cycleSpaceBytes = 600;
        use.cycleSpaceBytesMin = 600;
        planner.input.isCompacting = true;
        assertEquals(2, planner.budget.terms.model.weight());
        assertTrue(planWith(100, 1_000).cleaningBytes > 0);
        assertTrue(planWith(100, 400).cleaningBytes > 0, "a cycle that has started continues while a step fits");
    }

    /** The first plan on a short volume waits for the trailing log to be deleted. */
    private Plan planWith(final long cleaningSpaceBytes, final long limitRoomBytes) {
        use.cleaningSpaceBytes = cleaningSpaceBytes;
        use.limitRoomBytes = limitRoomBytes;
        planner.plan();
        planner.plan();
        return planner.plan;
    }

    /** Returns what the next snapshot and its cleaning need, from the inputs alone. */
    private long neededBytes() {
        final long changedBytes = use.capturedDirtyBytes + use.nextDirtyBytes;
        final long cleaningBytes = limits.mustKeepFallback() ? use.cycleSpaceBytes + changedBytes : use.cleaningSpaceBytes;
        final long newFileBytes = limits.mustKeepFallback() ? 0 : Math.min(input.dirtyBytes, use.grownBytes());
        final long snapshotBytes = use.unwrittenBytes + changedBytes + use.machineBytes + use.overheadBytes;
        return snapshotBytes + use.overheadBytes + Math.max(newFileBytes, cleaningBytes - use.copyingBytes);
    }

    private int weight() {
        return limits.mustKeepFallback() ? 2 : 1;
    }

    private void checkGrowth() {
        check(plan.freeBytes == Math.max(0, Math.min(use.freeBytes, use.limitRoomBytes + plan.excessBytes)), "the volume and the limit both hold");
        check(plan.growthBytes >= 0 && plan.growthBytes <= Math.min(plan.deleteBytes, plan.applyBytes), "what is admitted can be applied");
        check(weight() * plan.growthBytes <= Math.max(0, plan.freeBytes - neededBytes() - planner.budget.terms.margin), "growth leaves the margin");
        final boolean exceedsLimit = use.shrunkBytes() == 0 && use.liveStoredBytes > use.usedBytes + use.limitRoomBytes;
        check(!exceedsLimit || plan.growthBytes == 0, "a state above the limit does not grow");
        check(plan.excessBytes == 0 || plan.growthBytes + plan.spillBytes == 0, "an excess is not for puts or loads");
    }

    private void checkShares() {
        final long writersBytes = weight() * Math.max(plan.applyBytes, plan.deleteBytes);
        final long spillBytes = use.spilledBytes > 0 ? plan.spillBytes : 0;
        final long logBytes = use.isLogOnOtherVolume ? 0 : Math.max(0, plan.freeBytes - plan.logMustLeaveBytes);
        final long grantedBytes = writersBytes + spillBytes + logBytes;
        final SpaceTerms terms = planner.budget.terms;
        check(grantedBytes + terms.extraCleaningBytes <= Math.max(0, plan.freeBytes - neededBytes()), "the grants leave the reserve");
        check(plan.cleaningBytes <= Math.max(use.cleaningSpaceBytes, terms.stepBytes) + terms.extraCleaningBytes, "cleaning keeps to its share");
    }

    private void checkAnswer(final boolean isSpaceComing) {
        final boolean isGranted = !use.isLogFull && use.commandBytes <= (use.isCommandGrowth ? plan.growthBytes : plan.deleteBytes);
        check(!isGranted || !plan.refusesCommand, "a command that fits is not refused");
        check(use.commandBytes == 0 || isGranted || plan.refusesCommand || isSpaceComing || use.isLargestDeleteGuessed, "nobody waits in vain");
    }

    /** The definitions in {@link SpaceTerms}. */
    private void checkTerms() {
        final SpaceTerms terms = planner.budget.terms;
        check(terms.margin <= Math.max(2 * limits.unitBytes(), (use.roomBytes() + use.usedBytes) / 32), "the margin is 1/32 of a large volume");
        check(!planner.budget.state().isExhausted() || terms.isLow || use.isLogFull || terms.isAwaited, "exhaustion has a cause");
        check(plan.growthBytes == 0 || use.grownBytes() <= terms.capacityLeft + terms.margin, "new pages count against the capacity");
        final boolean isOrdinaryDelete = !use.isCommandGrowth && use.commandBytes <= use.largestDeleteBytes;
        check(!isOrdinaryDelete || !terms.neverFits, "no batch of deletes is too large for a full volume");
    }

    private void checkOtherFiles() {
        final long besideSnapshotBytes = plan.freeBytes - use.snapshotBytes();
        check(plan.scratchBytes <= besideSnapshotBytes, "scratch files leave room for the next snapshot");
        check(plan.incomingBytes <= besideSnapshotBytes - use.cleaningSpaceBytes, "a received snapshot leaves the reserve");
        check(plan.temporaryBytes <= Math.max(0, plan.freeBytes - neededBytes()), "temporary files leave the reserve");
        final boolean hasBacklog = input.isFollowing && use.hasUnapplied && use.logUsedBytes >= use.logBytesMin;
        if (hasBacklog && !use.isLogOnOtherVolume) {
            check(plan.logMustLeaveBytes > planner.budget.terms.takenBytes, "a follower's log leaves room to apply it");
        }
    }

    /** A node first frees what it can, and only then refuses writes or exceeds its limit. */
    private void checkWaiting(final State previous) {
        final SpaceTerms terms = planner.budget.terms;
        final boolean givesUpSurplus = previous.isShort() && use.isSurplusLeft;
        final boolean givesUpTransfers = previous.isExhausted() && use.isHeldByTransfers;
        check(plan.awaitsFreeing || !(givesUpSurplus || givesUpTransfers), "what is being given up is awaited");
        check(number % INPUTS_PER_PLANNER > 0 || plan.excessBytes == 0, "the first plan keeps to the limit");
        if (input.isFailing) {
            return;
        }
        if (input.isWriting || plan.awaitsFreeing) {
            check(!plan.refusesCommand, "a command waits for the space that is coming");
            check(previous.refusesGrowth() || !planner.budget.state().refusesGrowth(), "a node does not become full while space is coming");
        }
        if (terms.isShort && !previous.isShort()) {
            check(!plan.refusesCommand || terms.neverFits, "a command waits for the trailing log to be deleted");
        }
    }

    private void check(final boolean holds, final String rule) {
        if (!holds) {
            fail("input " + number + " breaks the rule that " + rule);
        }
    }

    private void start() {
        final FallbackMode fallback = FallbackMode.values()[random.nextInt(FallbackMode.values().length)];
        limits = new PlanLimits(0, 0, 0, 0, 0, 0, 1L << random.nextInt(12, 23), fallback, false, 0, 0);
        planner = new Planner(limits, new WriteLimit());
        use = planner.budget.use;
        input = planner.input;
        plan = planner.plan;
    }

    private void drawSizes(final long volumeBytes) {
        use.usedBytes = random.nextLong(volumeBytes);
        use.freeBytes = oneIn(4) ? part(volumeBytes - use.usedBytes) : volumeBytes - use.usedBytes;
        use.limitRoomBytes = oneIn(3) ? random.nextLong(volumeBytes / 64, volumeBytes) - use.usedBytes : Long.MAX_VALUE / 4;
        use.isLogOnOtherVolume = oneIn(5);
        use.logUsedBytes = part(use.usedBytes);
        use.logFreeBytes = use.isLogOnOtherVolume ? 4096 + part(volumeBytes) : use.freeBytes;
        use.logBytesMin = part(volumeBytes / 16);
        use.wasteBytes = part(use.usedBytes - use.logUsedBytes);
        use.deadBytes = part(use.wasteBytes);
        use.liveStoredBytes = use.usedBytes - use.logUsedBytes - use.wasteBytes;
        use.liveBytes = use.liveStoredBytes * random.nextInt(1, 5);
        use.machineBytes = rarePart(use.liveStoredBytes);
        use.overheadBytes = part(volumeBytes / 64);
        use.cleaningSpaceBytes = part(use.liveStoredBytes);
        use.cycleSpaceBytes = part(2 * use.liveStoredBytes);
        use.cycleSpaceBytesMin = part(2 * use.liveStoredBytes);
        input.dirtyBytes = part(volumeBytes / 4);
        input.logBytes = part(use.logUsedBytes);
        final long shrunkBytes = rarePart(use.liveBytes);
        use.sizeChangeBytes = shrunkBytes > 0 ? -shrunkBytes : part(input.dirtyBytes);
        input.isWriting = oneIn(4);
        use.writingBytes = input.isWriting || oneIn(8) ? part(volumeBytes / 4) : 0;
        use.unwrittenBytes = part(use.writingBytes);
        use.copyingBytes = part(use.writingBytes);
        use.capturedDirtyBytes = input.isWriting ? rarePart(input.dirtyBytes) : 0;
        use.nextDirtyBytes = input.isWriting ? part(input.dirtyBytes) : input.dirtyBytes;
        use.pinnedBytes = rarePart(use.deadBytes);
        use.linkedBytes = rarePart(use.usedBytes);
        use.spilledBytes = rarePart(volumeBytes);
        use.commandBytes = oneIn(2) ? part(volumeBytes) : 0;
        use.entryBytes = rarePart(volumeBytes);
        use.largestDeleteBytes = part(volumeBytes / 8);
    }

    private void drawConditions() {
        use.isCommandGrowth = oneIn(2);
        use.isLargestDeleteGuessed = oneIn(8);
        use.isFreeing = oneIn(8);
        use.isSurplusLeft = oneIn(8);
        use.isFreeingPinned = oneIn(16);
        use.isHeldByBackups = oneIn(16);
        use.isHeldByTransfers = oneIn(16);
        use.isLogFull = oneIn(8);
        use.hasUnapplied = use.entryBytes > 0 || oneIn(4);
        use.isReplaying = use.hasUnapplied && oneIn(2);
        use.isFallbackDropped = limits.fallback() == FallbackMode.OPTIONAL && oneIn(2);
        use.isFallbackNeeded = oneIn(8);
        use.lacksFallback = oneIn(8);
        input.entries = random.nextInt(3);
        input.ageNs = random.nextLong(1_000_000_000L);
        input.hasPeers = oneIn(2);
        input.isLeading = oneIn(2);
        input.isFollowing = input.hasPeers && !input.isLeading && !oneIn(4);
        input.isFailing = oneIn(8);
        input.isBackingOff = oneIn(input.isFailing ? 2 : 8);
        input.isCompacting = oneIn(4);
        input.isCompactionBlocked = oneIn(8);
        input.isIdle = oneIn(8);
        input.isClosing = oneIn(16);
        input.isCacheDirty = oneIn(8);
    }

    private boolean oneIn(final int count) {
        return random.nextInt(count) == 0;
    }

    /** Small parts are as likely as large ones. */
    private long part(final long bytes) {
        return random.nextLong(bytes + 1) >> random.nextInt(8);
    }

    private long rarePart(final long bytes) {
        return oneIn(5) ? part(bytes) : 0;
    }
}
