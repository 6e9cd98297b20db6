package io.cairn.engine.sim;

import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.snapshot.plan.Reason;
import io.cairn.wal.LogCursor;
import org.agrona.concurrent.NanoClock;

import java.util.SplittableRandom;

/** Blocks a member's agents, delays its machine's snapshots, scales its thresholds and counts its events. Single-threaded. */
final class MemberHooks implements SimulationHooks {
    /** Bit masks of agents, numbered as in {@code EngineContext.handDriven}. */
    static final int SYNCER = 1 << 2;
    static final int SNAPSHOTTER = 1 << 4;
    static final int WRITING_AGENTS = SYNCER | 1 << 3 | SNAPSHOTTER;
    private static final int PENDING_COMMANDS_MAX = 2_048;
    private static final int SLOW_WRITE_ONE_IN = 4;
    private static final long SLOW_WRITE_MAX_NS = 600 * Timeline.MS;

    private final NanoClock clock;
    private final int thresholdDivisor;
    private final Coverage coverage;
    private final PageBoundChecker pageBounds;
    private int blockedAgents;
    private long blockedUntilNs;
    /** The write of a machine's files that ends at {@link #slowWriteEndNs}, or null. */
    private Runnable slowWrite;
    private long slowWriteEndNs;
    private boolean isHealed;

    MemberHooks(final NanoClock clock, final int thresholdDivisor, final Coverage coverage, final PageBoundChecker pageBounds) {
        this.pageBounds = pageBounds;
        this.clock = clock;
        this.thresholdDivisor = thresholdDivisor;
        this.coverage = coverage;
    }

    /** Stops scheduling the given agents for the duration, as if they hung in a disk call. This replaces any earlier block. */
    void block(final int agents, final long durationNs) {
        blockedAgents = agents;
        blockedUntilNs = clock.nanoTime() + durationNs;
    }

    void unblock() {
        blockedAgents = 0;
        isHealed = true;
    }

    void onProcessEnded() {
        slowWrite = null;
    }

    @Override
    public void runMachineSnapshot(final Runnable write) {
        final long nowNs = clock.nanoTime();
        final SplittableRandom random = new SplittableRandom(nowNs);
        if (isHealed || random.nextInt(SLOW_WRITE_ONE_IN) != 0) {
            write.run();
        } else {
            slowWrite = write;
            slowWriteEndNs = nowNs + random.nextLong(SLOW_WRITE_MAX_NS);
            coverage.add(Coverage.Event.SLOW_MACHINE_SNAPSHOT);
        }
    }

    private void finishSlowWriteIfDue() {
        if (slowWrite != null && (isHealed || clock.nanoTime() >= slowWriteEndNs)) {
            slowWrite.run();
            slowWrite = null;
        }
    }

    boolean isAnyBlocked() {
        return blockedAgents != 0 && clock.nanoTime() < blockedUntilNs;
    }

    @Override
    public boolean isBlocked(final int agent) {
        final boolean isBlocked = (blockedAgents >> agent & 1) != 0 && clock.nanoTime() < blockedUntilNs;
        // The machine's thread runs just before the Snapshotter, so that a power loss in its write ends the member in the same step.
        if (!isBlocked && 1 << agent == SNAPSHOTTER) {
            finishSlowWriteIfDue();
        }
        return isBlocked;
    }

    @Override
    public int pendingCommandsMax(final int count) {
        return PENDING_COMMANDS_MAX;
    }

    /** A member has no memory beyond its cache, so it spills the changed pages that exceed a small one. */
    @Override
    public long pageMemoryBytes(final long measuredBytes) {
        return 0;
    }

    @Override
    public void onSpillBegun() {
        coverage.add(Coverage.Event.PAGES_SPILLED);
    }

    @Override
    public long scaled(final long threshold) {
        return (threshold + thresholdDivisor - 1) / thresholdDivisor;
    }

    @Override
    public void beforeEntry(final NodeStorage storage, final LogCursor entry) {
        pageBounds.beforeEntry(storage, entry);
    }

    @Override
    public void afterEntry(final NodeStorage storage, final LogCursor entry) {
        pageBounds.afterEntry(storage, entry);
    }

    @Override
    public void onPagesReadAhead(final int count) {
        coverage.add(Coverage.Event.PAGE_READ_AHEAD, count);
    }

    @Override
    public void onSnapshotBegun(final Reason trigger) {
        switch (trigger) {
            case ENTRIES -> coverage.add(Coverage.Event.SNAPSHOT_BY_ENTRIES);
            case BYTES -> coverage.add(Coverage.Event.SNAPSHOT_BY_BYTES);
            case RATIO -> coverage.add(Coverage.Event.SNAPSHOT_BY_RATIO);
            case TIME -> coverage.add(Coverage.Event.SNAPSHOT_BY_INTERVAL);
            case DIRTY -> coverage.add(Coverage.Event.SNAPSHOT_BY_DIRTY_PAGES);
            case REPLAY, IDLE -> coverage.add(Coverage.Event.SNAPSHOT_BY_REPLAY_OR_IDLENESS);
            case SPACE -> coverage.add(Coverage.Event.SNAPSHOT_BY_SPACE);
            default -> {
                // Requested snapshots and full disks are counted where they are injected.
            }
        }
    }
}
