package io.cairn.bench.workload;

import io.cairn.bench.report.Figures;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.storage.CommitLimits;

/** Refuses a workload that exceeds a limit of a single Cairn node, which would otherwise fail only after its keys were loaded. */
public final class WorkloadLimits {
    /** Values vary in length. A batch must fit even if it is this many standard deviations longer than the mean. */
    private static final int DEVIATIONS = 6;
    /** What a command needs besides its rows, and what the engine reserves beside the longest value. */
    private static final int COMMAND_OVERHEAD_BYTES = 1_280;

    private WorkloadLimits() {
    }

    /** Throws an {@link IllegalArgumentException} that names the workload's setting, the limit and the remedy. */
    public static void check(final Workload workload, final EffectiveConfiguration configuration) {
        final long commitBytesMax = CommitLimits.commitBytesMax(configuration, false);
        final ValueSizes sizes = workload.valueSizes();
        final long rowBytes = workload.keyBytesMax() + rowOverheadBytes();
        final long loadRows = Math.min(workload.keys(), WorkloadLoader.BATCH_ROWS_MAX);
        final long loadBytes = Math.min(batchBytes(sizes, rowBytes, loadRows), WorkloadLoader.BATCH_BYTES_MAX + loadRows * rowBytes);
        require(workload, "value.size", "a command", Math.max(loadBytes, batchBytes(sizes, rowBytes, 1)), ConfigKeys.WAL_RECORD_MAX, commitBytesMax);
        if (workload.mix().share(Mix.Operation.BATCH) > 0) {
            require(workload, "batch.size", "a batch", batchBytes(sizes, rowBytes, workload.batchPuts()), ConfigKeys.WAL_RECORD_MAX, commitBytesMax);
        }
        if (workload.transactionKeys() > 1) {
            // The command has each key twice: as a read and as a write.
            final long bytes = batchBytes(sizes, 2 * rowBytes, workload.transactionKeys());
            require(workload, "transaction.keys", "a transaction", bytes, ConfigKeys.WAL_RECORD_MAX, commitBytesMax);
        }
        final long stateBytesMax = configuration.sizeBytes(ConfigKeys.STATE_MEMORY_MAX);
        require(workload, "keys", "the data", workload.stateBytes(), ConfigKeys.STATE_MEMORY_MAX, stateBytesMax);
    }

    private static int rowOverheadBytes() {
        return new WriteBatch().put(new byte[1], new byte[0]).lengthBytes() - new WriteBatch().lengthBytes() - 1;
    }

    private static long batchBytes(final ValueSizes sizes, final long rowBytes, final long rows) {
        final double likelyBytes = rows * sizes.meanBytes() + DEVIATIONS * Math.sqrt(rows) * sizes.deviationBytes();
        final long withLongestBytes = sizes.boundBytes() + (rows - 1) * sizes.meanBytes();
        return COMMAND_OVERHEAD_BYTES + rows * rowBytes + Math.min(rows * sizes.boundBytes(), Math.max((long) likelyBytes, withLongestBytes));
    }

    private static void require(
        final Workload workload, final String setting, final String what, final long bytes, final ConfigKey limit, final long bytesMax) {
        Notation.require(bytes <= bytesMax, workload.name() + ": '" + setting + " = " + workload.settings().get(setting)
            + "': " + what + " takes up to " + Figures.bytes(bytes) + ", and " + limit.name() + " is " + Figures.bytes(bytesMax)
            + "; lower " + setting + " or raise that limit");
    }
}
