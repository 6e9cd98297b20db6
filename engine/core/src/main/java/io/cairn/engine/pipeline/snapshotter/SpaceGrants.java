package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.EntryCost;
import io.cairn.engine.pipeline.link.SpaceLedger;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.Limits;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;

/** The Snapshotter's side of the {@link SpaceLedger}: passes its requests to the planner, and publishes the planner's grants as limits. */
final class SpaceGrants {
    private final SpaceLedger ledger;
    private final EntryCost cost;
    private final long deletesMax;
    /** The ledger's charges before the volume was last measured. The published limits are relative to this value. */
    private long chargedBytes;
    /** The number of the command's request at that time. A refusal applies only to that request. */
    private long requestNumber;

    SpaceGrants(final NodeSettings settings, final NodeStorage storage, final SpaceLedger ledger) {
        this.ledger = ledger;
        cost = new EntryCost(ledger, storage.state());
        deletesMax = settings.hooks().scaled(Limits.BATCH_OPERATIONS_MAX);
    }

    /**
     * Reads the ledger's charges and requests. Call it before measuring the volume: an entry that is applied in between is then counted twice, which
     * is safe, instead of being missed.
     */
    void measure(final Measurements now) {
        chargedBytes = ledger.chargedBytes.get();
        requestNumber = ledger.commandRequest.number();
        now.commandBytes = ledger.commandRequest.bytes();
        now.isCommandGrowth = ledger.commandRequest.isGrowth();
        now.entryBytes = ledger.entryRequest.bytes();
        now.isLargestDeleteGuessed = ledger.census == null;
        now.largestDeleteBytes = cost.deletesBytes(deletesMax);
    }

    void publish(final Measurements now, final Plan plan) {
        ledger.freeBytes = now.isLogOnOtherVolume ? Math.min(now.freeBytes, now.logFreeBytes) : now.freeBytes;
        ledger.reservedBytes = ledger.freeBytes - plan.growthHeadroomBytes;
        ledger.isPinnedByViews = plan.isPinnedByViews;
        ledger.deleteReserveBytes = plan.deleteReserveBytes;
        ledger.holders.limitSpills(ledger.holders.spilledTotalBytes() + Math.max(0, plan.growthHeadroomBytes) / 8, now.isFreeing);
        ledger.applyLimit = chargedBytes + plan.applyGrantBytes;
        ledger.deleteLimit = chargedBytes + plan.deleteGrantBytes;
        ledger.growthLimit = chargedBytes + plan.growthGrantBytes;
        if (now.commandBytes > 0) {
            ledger.answerCount++;
        }
        if (plan.refusesCommand) {
            ledger.commandRequest.refuse(requestNumber);
        }
        if (plan.isShortOfSpace && now.isLargestDeleteGuessed) {
            ledger.requestCensus();
        }
    }
}
