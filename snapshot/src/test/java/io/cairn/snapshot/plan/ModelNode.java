package io.cairn.snapshot.plan;

import java.util.SplittableRandom;

/**
 * A node under uniformly random puts, in virtual time, around a real {@link Planner}. Its disk has one bandwidth for log and snapshots. Sizes, costs
 * and the replay estimate are those of a store with a million keys. Writers are slowed as the Applier slows them, and do not make up for it.
 */
final class ModelNode {
    static final long MIB = 1 << 20;
    static final long SECOND = 1_000_000_000L;
    static final long REPLAY_LIMIT_NS = 9 * SECOND;
    static final double STATE_BYTES = 500 * MIB;

    private static final long TICK_NS = SECOND / 100;
    private static final double TICK_SECONDS = (double)TICK_NS / SECOND;
    private static final double PAGE_BYTES = 4096;
    private static final double STORED_PER_BYTE = 0.7;
    private static final double LOG_BYTES_PER_PUT = 400;
    private static final double RATE_BYTES = 128 * MIB;
    private static final double FREED_BYTES_MAX = 330 * MIB;

    final WriteLimit writeLimit = new WriteLimit();
    final Planner planner;

    double putsPerSecond = 20_000;
    double applyNs = 5_000;
    /** The part of the state that the puts change. */
    double hotBytes = STATE_BYTES;
    /** The chance that a tick charges a pause of the process, of up to 20 ms, to the time of applying. */
    double pauseChance;
    double cacheBytes = 2048 * MIB;
    double volumeBytes = 100_000 * MIB;
    double diskBytesPerSecond = 400 * MIB;
    /** How long the state machine writes its own files, after the pages. */
    long machineNs;
    boolean isLeading = true;

    long nowNs;
    int snapshots;
    long stalledNs;
    long replayNsMax;
    boolean wasShort;
    double logBytesMax;
    double unevictableBytesMax;
    double oldVersionBytesMax;
    double usedBytesMax;
    double writtenBytes;
    double writtenPerSecondMax;
    double freedPerSecondMax;

    /** True for the schedule of release 0.4.0, which never waits, and lifts the rate by rules that are on or off. */
    private final boolean isEager;
    private final Measurements input;
    private final DiskUse use;
    private final SplittableRandom random = new SplittableRandom(1);
    /** What has changed since the newest snapshot, and since the capture of the running one. */
    private Changes unsaved = new Changes();
    private Changes next;
    private final Changes all = new Changes();
    private double puts;
    private long activeNs;
    private double capturedBytes;
    private double doneBytes;
    private long machineLeftNs;
    private boolean hadTooManyCopies;
    private double deletedBytes;
    private double deletedBytesMax;
    private double writtenInSecond;
    private double freedInSecond;

    private final class Changes {
        private double logBytes;
        private double dirtyBytes;
        private double applyNs;

        void add(final double count, final double durationNs) {
            logBytes += count * LOG_BYTES_PER_PUT;
            dirtyBytes += count * PAGE_BYTES * Math.max(0, 1 - dirtyBytes / hotBytes);
            applyNs += durationNs;
        }

        long workNs() {
            return WriteLimit.workNs((long)logBytes, (long)applyNs);
        }

        long replayNs() {
            final double readNs = Math.min(24_000 * dirtyBytes, 8_000 * STATE_BYTES) / PAGE_BYTES;
            return (long)(1.6 * (2 * logBytes + Math.max(readNs, applyNs + readNs / 2)));
        }
    }

    ModelNode(final boolean isEager) {
        this(isEager, 0, 4096 * MIB, REPLAY_LIMIT_NS);
    }

    /** The arguments after the first are the triggers of a snapshot. */
    ModelNode(final boolean isEager, final long entries, final long logBytes, final long replayNs) {
        this.isEager = isEager;
        planner = new Planner(
            new PlanLimits(entries, logBytes, 400, 64 * MIB, 0, replayNs, 4 * MIB, FallbackMode.NONE, true, SECOND, SECOND), writeLimit);
        input = planner.input;
        use = planner.budget.use;
        planner.history.onRestored(0, 0, (long)(STORED_PER_BYTE * STATE_BYTES), 0);
        input.exceedsRateForMemory = true;
    }

    boolean isWriting() {
        return next != null;
    }

    double progress() {
        return isWriting() ? doneBytes / capturedBytes : 0;
    }

    void runFor(final long durationNs) {
        for (final long endNs = nowNs + durationNs; nowNs < endNs; ) {
            tick();
        }
    }

    void tick() {
        nowNs += TICK_NS;
        measure();
        planner.plan((long)puts, (long)(puts * LOG_BYTES_PER_PUT), nowNs);
        final double logBytes = apply() * LOG_BYTES_PER_PUT;
        onWritten(logBytes);
        if (isWriting()) {
            write((diskBytesPerSecond * TICK_SECONDS - logBytes) / STORED_PER_BYTE);
        } else if (planner.plan.action == Plan.Action.SNAPSHOT) {
            begin();
        }
        free();
        if (nowNs % SECOND == 0) {
            writtenPerSecondMax = Math.max(writtenPerSecondMax, writtenInSecond);
            freedPerSecondMax = Math.max(freedPerSecondMax, freedInSecond);
            writtenInSecond = 0;
            freedInSecond = 0;
        }
    }

    /** A page that changes before the snapshot has written it is kept until then. */
    private double oldVersionBytes() {
        return isWriting() ? next.dirtyBytes * (capturedBytes - doneBytes) / hotBytes : 0;
    }

    private double unevictableBytes() {
        return unsaved.dirtyBytes + Math.min(cacheBytes / 4, oldVersionBytes());
    }

    private void measure() {
        input.isLeading = isLeading;
        input.isFollowing = !isLeading;
        input.hasPeers = !isLeading;
        input.isIdle = nowNs - activeNs >= 10 * SECOND;
        input.replayNs = unsaved.replayNs();
        input.workPositionNs = all.workNs();
        input.workNs = unsaved.workNs();
        input.nextWorkNs = isWriting() ? next.workNs() : 0;
        input.dirtyBytes = (long)unsaved.dirtyBytes;
        input.isCacheDirty = unsaved.dirtyBytes > cacheBytes * 3 / 8;
        input.unevictableFraction = unevictableBytes() / cacheBytes;
        input.progress = progress();
        input.awaitsMachine = isWriting() && progress() >= 1 && machineLeftNs > 0;
        input.nextLogBytes = isWriting() ? (long)next.logBytes : 0;
        input.oldVersionBytes = (long)oldVersionBytes();
        use.liveBytes = (long)STATE_BYTES;
        use.liveStoredBytes = (long)(STORED_PER_BYTE * STATE_BYTES);
        use.logUsedBytes = (long)unsaved.logBytes;
        use.usedBytes = use.liveStoredBytes + use.logUsedBytes + (long)(STORED_PER_BYTE * doneBytes);
        use.freeBytes = (long)(volumeBytes - use.usedBytes - deletedBytes);
        use.writingBytes = (long)(STORED_PER_BYTE * capturedBytes);
        use.unwrittenBytes = (long)(STORED_PER_BYTE * (capturedBytes - doneBytes));
        use.nextDirtyBytes = (long)(isWriting() ? next.dirtyBytes : unsaved.dirtyBytes);
        wasShort |= planner.budget.state().isShort();
        logBytesMax = Math.max(logBytesMax, unsaved.logBytes);
        replayNsMax = Math.max(replayNsMax, input.replayNs);
        unevictableBytesMax = Math.max(unevictableBytesMax, unevictableBytes());
        oldVersionBytesMax = Math.max(oldVersionBytesMax, oldVersionBytes());
        usedBytesMax = Math.max(usedBytesMax, volumeBytes - use.freeBytes);
    }

    /** Returns how many puts were applied in this tick. */
    private double apply() {
        final double wanted = putsPerSecond * TICK_SECONDS;
        double count = Math.min(wanted, planner.plan.applyBytes / (PAGE_BYTES + LOG_BYTES_PER_PUT));
        if (isSlowed()) {
            final double roomNs = Math.max(writeLimit.allowanceNsMin, writeLimit.untilNs - input.workPositionNs);
            count = Math.min(count, roomNs / WriteLimit.workNs((long)LOG_BYTES_PER_PUT, (long)applyNs) * TICK_NS / writeLimit.horizonNs);
        }
        final double cacheRoomBytes = Math.max(PAGE_BYTES, cacheBytes * 3 / 4 - unevictableBytes());
        if (cacheRoomBytes < cacheBytes / 4) {
            count = Math.min(count, cacheRoomBytes / PAGE_BYTES * TICK_NS / Math.max(2 * TICK_NS, input.durationNs / 2));
        }
        stalledNs += wanted == 0 ? 0 : (long)(TICK_NS * (1 - count / wanted));
        activeNs = count > 0 ? nowNs : activeNs;
        puts += count;
        final double durationNs = count * applyNs + (random.nextDouble() < pauseChance ? random.nextDouble() * SECOND / 50 : 0);
        unsaved.add(count, durationNs);
        all.add(count, durationNs);
        if (isWriting()) {
            next.add(count, durationNs);
        }
        return count;
    }

    private boolean isSlowed() {
        return input.workPositionNs >= writeLimit.fromNs;
    }

    private void begin() {
        planner.history.onStarted();
        next = new Changes();
        capturedBytes = unsaved.dirtyBytes;
        machineLeftNs = machineNs;
        hadTooManyCopies = false;
        input.elapsedNs = 0;
        input.writingNs = 0;
    }

    private void write(final double diskBytes) {
        final double possibleBytes = isUnthrottled() ? diskBytes : Math.min(diskBytes, RATE_BYTES * TICK_SECONDS);
        final double limit = isEager || machineNs > 0 ? 1 : planner.plan.progressMax;
        final double bytes = Math.max(0, Math.min(possibleBytes, limit * capturedBytes - doneBytes));
        machineLeftNs -= input.awaitsMachine ? TICK_NS : 0;
        input.elapsedNs += TICK_NS;
        input.writingNs += input.awaitsMachine ? TICK_NS : (long)(TICK_NS * bytes / possibleBytes);
        doneBytes = capturedBytes - doneBytes - bytes < 1 ? capturedBytes : doneBytes + bytes;
        onWritten(STORED_PER_BYTE * bytes);
        if (doneBytes == capturedBytes && machineLeftNs <= 0) {
            publish();
        }
    }

    private boolean isUnthrottled() {
        if (!isEager) {
            return planner.plan.isUnthrottled;
        }
        hadTooManyCopies |= oldVersionBytes() > STATE_BYTES / 5;
        final double roomNs = 0.85 * REPLAY_LIMIT_NS - Math.max(0, input.replayNs - next.replayNs());
        final boolean isLate = next.logBytes >= 4 * MIB && next.replayNs() / Math.max(1, roomNs) > 0.1 + 0.7 * progress();
        return isLate || hadTooManyCopies || input.isCacheDirty || isSlowed() || planner.budget.state().isShort();
    }

    private void publish() {
        final double capturedPuts = puts - next.logBytes / LOG_BYTES_PER_PUT;
        planner.history.onPublished(Math.round(capturedPuts), (long)(capturedPuts * LOG_BYTES_PER_PUT), use.liveStoredBytes, nowNs);
        input.durationNs = input.writingNs;
        deletedBytes += STORED_PER_BYTE * capturedBytes + unsaved.logBytes - next.logBytes;
        deletedBytesMax = deletedBytes;
        unsaved = next;
        next = null;
        capturedBytes = 0;
        doneBytes = 0;
        snapshots++;
    }

    private void free() {
        final long withinNs = isEager ? 0 : planner.plan.freeWithinNs;
        final boolean isAtOnce = use.freeBytes < 1024 * MIB + 4 * deletedBytes;
        final double evenBytes = Math.min(FREED_BYTES_MAX * TICK_SECONDS, deletedBytesMax * TICK_NS / Math.max(1, withinNs));
        final double bytes = isAtOnce ? deletedBytes : Math.min(deletedBytes, evenBytes);
        deletedBytes -= bytes;
        freedInSecond += bytes;
    }

    private void onWritten(final double bytes) {
        writtenBytes += bytes;
        writtenInSecond += bytes;
    }

    @Override
    public String toString() {
        return String.format(
            "%d snapshots, stalled %d ms, replay %d ms, MiB: %.0f unevictable, %.0f old, %.0f disk, %.0f written, %.0f and %.0f freed in a second",
            snapshots, stalledNs / 1_000_000, replayNsMax / 1_000_000, unevictableBytesMax / MIB, oldVersionBytesMax / MIB, usedBytesMax / MIB,
            writtenBytes / MIB, writtenPerSecondMax / MIB, freedPerSecondMax / MIB);
    }
}
