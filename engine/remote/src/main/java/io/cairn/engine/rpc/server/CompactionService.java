package io.cairn.engine.rpc.server;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.pipeline.report.MemberStatus;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** Runs compactions for remote administrators. A compaction may take minutes, so they start it and then poll. Called by the Sequencer. */
public final class CompactionService {
    private final Supplier<CompletableFuture<CompactionStatus>> compact;
    private final Supplier<CompactionStatus> progress;
    private CompletableFuture<CompactionStatus> lastCompaction;

    /**
     * @param compact starts a compaction.
     * @param progress reports the progress of the running compaction.
     */
    public CompactionService(final Supplier<CompletableFuture<CompactionStatus>> compact, final Supplier<CompactionStatus> progress) {
        this.compact = compact;
        this.progress = progress;
    }

    /** Starts a compaction unless one is running, so that repeated requests do not queue up. */
    AdminReply begin(final MemberStatus member) {
        if (lastCompaction == null || lastCompaction.isDone()) {
            lastCompaction = compact.get();
        }
        return new AdminReply(AdminReply.TRY_AGAIN, member, 0, 0, "");
    }

    AdminReply progress(final MemberStatus member) {
        if (lastCompaction == null) {
            return new AdminReply(AdminReply.REFUSED, member, 0, 0, "it restarted during the compaction; compact again");
        }
        if (!lastCompaction.isDone()) {
            final CompactionStatus status = progress.get();
            return new AdminReply(AdminReply.TRY_AGAIN, member, status.writtenBytes(), status.totalBytes(), "");
        }
        try {
            final CompactionStatus status = lastCompaction.join();
            return new AdminReply(AdminReply.OK, member, status.diskBytesBefore(), status.diskBytes(), "");
        } catch (final CompletionException ex) {
            return new AdminReply(AdminReply.REFUSED, member, 0, 0, String.valueOf(ex.getCause().getMessage()));
        }
    }
}
