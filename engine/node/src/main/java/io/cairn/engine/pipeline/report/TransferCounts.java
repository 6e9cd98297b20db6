package io.cairn.engine.pipeline.report;

/**
 * Counts the full and incremental snapshots that a member has exchanged with others since startup. A snapshot counts as sent once the receiver has
 * installed it.
 */
public record TransferCounts(
    long snapshotsSent, long snapshotBytesSent, long incrementsSent, long incrementBytesSent, long snapshotsInstalled, long incrementsInstalled) {

    public static TransferCounts from(final PipelineCounts counts) {
        return new TransferCounts(
            counts.snapshotsSent.get(),
            counts.snapshotBytesSent.get(),
            counts.incrementalsSent.get(),
            counts.incrementalBytesSent.get(),
            counts.snapshotsInstalled.get(),
            counts.incrementalsInstalled.get());
    }
}
