package io.cairn.engine.pipeline.replication;

import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.session.SessionTable;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * Makes sync entries and configuration entries wait for an fsync, even at durability levels that normally do not. A member acknowledges such an entry
 * only once it is durable, so its commit means that a majority has fsynced it and all earlier entries. Owned by the Sequencer's thread.
 *
 * <p>Crash safety: a restarted member does not know which entries were sync entries, so it treats its entire log as requiring an fsync.
 */
public final class SyncBarrier {
    private static final long NONE = Long.MAX_VALUE;

    private final WriteAheadLog log;
    /** With {@link #lastIndex}, a range that contains all sync entries that may not be durable yet. It is {@link #NONE} once they all are. */
    private long firstIndex = 1;
    private long lastIndex;

    SyncBarrier(final WriteAheadLog log) {
        this.log = log;
        lastIndex = log.lastIndex();
    }

    /** Returns true if a record is a sync entry, which is encoded as a keep-alive for the session {@link SessionTable#SYNC_ID}. */
    public static boolean isSync(final int type, final int flags, final DirectBuffer payload, final int offset, final int length) {
        return type == RecordDescriptor.SESSION && flags == EntryDescriptor.FLAG_KEEP_ALIVE && length == EntryDescriptor.CLOSE_LENGTH &&
            EntryDescriptor.sessionId(payload, offset) == SessionTable.SYNC_ID;
    }

    /** Records an appended entry that requires an fsync. The caller must publish the entry before it calls {@link #acknowledgeablePosition} again. */
    public void onAppended(final long index) {
        firstIndex = Math.min(firstIndex, index);
        lastIndex = index;
    }

    /** Returns the log position that this member may acknowledge. If a sync entry holds it back from the end of the log, also requests an fsync. */
    public long acknowledgeablePosition(final SyncerRequests syncer) {
        final long appended = log.appendedPosition();
        if (firstIndex == NONE) {
            return appended;
        }
        final long appendedIndex = WriteAheadLog.index(appended);
        final long durableIndex = WriteAheadLog.index(log.durablePosition());
        // The log may have been truncated since the sync entry was appended.
        lastIndex = Math.min(lastIndex, appendedIndex);
        if (durableIndex >= lastIndex || firstIndex > lastIndex) {
            firstIndex = NONE;
            syncer.requestClientSync(0);
            return appended;
        }
        syncer.requestClientSync(lastIndex);
        return appended - appendedIndex + Math.max(durableIndex, firstIndex - 1);
    }
}
