package io.cairn.engine.pipeline.replication;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.wal.WriteAheadLog;

/**
 * Fails the pending commands that this member will never apply, because their entries are truncated or replaced by a snapshot. Their clients get the
 * status UNKNOWN, since the commands may still have taken effect. Owned by the Sequencer's thread.
 */
public final class UnappliedCommands {
    private final WriteAheadLog log;
    private final PendingCommands pending;
    private final ReplyPublisher replies;

    public UnappliedCommands(final WriteAheadLog log, final CommandPath path, final ReplyPublisher replies) {
        this.log = log;
        this.replies = replies;
        pending = path.pending();
    }

    /**
     * Replies UNKNOWN to the pending commands from index {@code from} to {@code last} inclusive. Must be called before the entries are removed from
     * the log.
     */
    void failRange(final long from, final long last) {
        for (long index = Math.max(from, last - pending.capacity() + 1); index <= last; index++) {
            final long term = log.termAt(index);
            final int clientId = pending.clientId(index, term);
            if (clientId >= 0) {
                replies.refuse(clientId, pending.correlationId(index), ReplyStatus.UNKNOWN);
            }
            pending.clear(index);
        }
    }
}
