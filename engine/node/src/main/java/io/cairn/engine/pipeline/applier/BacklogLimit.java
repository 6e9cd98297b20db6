package io.cairn.engine.pipeline.applier;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.snapshot.plan.WriteLimit;

/**
 * Tells the Sequencer how many entries may wait to be applied. A restart must replay those too, and a new leader must apply them before it answers,
 * but no snapshot can cover them. So they may take a twentieth of {@code snapshot.trigger.replay}, at the cost of the latest entries.
 *
 * <p>Only the work beyond that of small puts of the same length counts, because other limits bound the bytes. The limit falls only after a whole
 * budget of such work, so one slow entry among many changes little. Owner: the Applier.
 */
final class BacklogLimit {
    private static final int REPLAY_LIMIT_PER_BUDGET = 20;
    private static final long BUDGET_MIN_NS = 100_000_000;
    /** One entry is applied while the next is committed. */
    private static final long ENTRIES_MIN = 2;
    private static final long ENTRIES_MAX = Integer.MAX_VALUE;
    private static final int GROWTH_MAX = 4;

    private final Position entriesMax;
    private final long budgetNs;
    /** The Applier's totals when the current round began. A round ends after the budget, or after as many entries as the limit. */
    private long startEntries;
    private long startExcessNs;

    BacklogLimit(final NodeSettings settings, final Position entriesMax) {
        this(settings.hooks().scaled(settings.configuration().durationNs(ConfigKeys.SNAPSHOT_TRIGGER_REPLAY)), entriesMax);
    }

    /** @param replayNs the limit on the replay, or 0 for none. */
    BacklogLimit(final long replayNs, final Position entriesMax) {
        this.entriesMax = entriesMax;
        budgetNs = replayNs == 0 ? Long.MAX_VALUE : Math.max(BUDGET_MIN_NS, replayNs / REPLAY_LIMIT_PER_BUDGET);
    }

    /** Takes the Applier's totals after a batch. */
    void update(final long entries, final long logBytes, final long workNs) {
        final long excessNs = workNs - logBytes * WriteLimit.REPLAY_NS_PER_LOG_BYTE;
        // Cheap entries earn no credit for later ones.
        startExcessNs = Math.min(startExcessNs, excessNs);
        final long roundNs = excessNs - startExcessNs;
        final long roundEntries = entries - startEntries;
        final long limit = entriesMax.getPlain();
        if (roundNs >= budgetNs || roundEntries >= limit) {
            final long fittingEntries = (long)((double)roundEntries * budgetNs / Math.max(1, roundNs));
            entriesMax.set(Math.max(ENTRIES_MIN, Math.min(fittingEntries, Math.min(ENTRIES_MAX, GROWTH_MAX * limit))));
            startEntries = entries;
            startExcessNs = excessNs;
        }
    }
}
