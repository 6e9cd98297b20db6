package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.NodeStreams;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.plan.Plan;

import java.util.concurrent.TimeUnit;

/**
 * Takes versions away from streams before the files that they keep delay or refuse a write. Only a version from before the newest snapshot keeps
 * any. Streams that seem abandoned give way once views hold a noticeable part of the headroom, and the others when none is left. Runs on the
 * Snapshotter.
 */
final class StreamFiles {
    private static final int HEADROOM_PER_PINNED_BYTE_MIN = 4;
    /** The files of a version are expected to be closed within this time. */
    private static final long FREEING_NS = TimeUnit.SECONDS.toNanos(2);

    private final NodeStreams streams;
    private final DiskUse use;
    private final Plan lastPlan;
    private boolean isFreeing;
    private long takenNs;

    StreamFiles(final NodeStreams streams, final DiskUse use, final Plan lastPlan) {
        this.streams = streams;
        this.use = use;
        this.lastPlan = lastPlan;
    }

    /** Call it after measuring what views hold, and before planning. Returns true if that is about to fall, so that commands should wait for it. */
    boolean giveWay(final long snapshotIndex, final long nowNs) {
        isFreeing &= use.pinnedBytes > 0 && nowNs - takenNs < FREEING_NS;
        if (use.pinnedBytes == 0 || streams.versions.isEmpty()) {
            return isFreeing;
        }
        final boolean isUrgent = use.commandBytes > 0 || use.entryBytes > 0 || lastPlan.growthHeadroomBytes <= 0;
        final boolean isShort = isUrgent || lastPlan.isPinnedByViews || use.pinnedBytes > lastPlan.growthHeadroomBytes / HEADROOM_PER_PINNED_BYTE_MIN;
        final boolean needsAny = isUrgent && lastPlan.isPinnedByViews && !isFreeing;
        if (isShort && streams.versions.takeAbandoned(snapshotIndex) || needsAny && streams.versions.takeAsLastResort(snapshotIndex)) {
            isFreeing = true;
            takenNs = nowNs;
            streams.onTaken();
        }
        return isFreeing;
    }
}
