package io.cairn.engine.cluster.replication;

import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.SessionTable;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * Makes a sync or configuration entry wait for an fsync under the durability levels that otherwise do not. A member reports the entry as held only
 * once it is durable, so its commit means that a majority has fsynced it and everything before it. Owner: the Sequencer's thread.
 *
 * <p>Crash argument: a restarted member does not know which entries were sync entries, so it treats its whole log as one.
 */
public final class SyncBarrier {
    private static final long NONE = Long.MAX_VALUE;

    private final WriteAheadLog log;
    /** The sync entries that may not be durable yet lie between these. */
    private long firstIndex = 1;
    private long lastIndex;

    SyncBarrier(final WriteAheadLog log) {
        this.log = log;
        lastIndex = log.lastIndex();
    }

    /** @return true for a sync entry: a keep-alive of {@link SessionTable#SYNC_ID}. */
    public static boolean isSync(final int type, final int flags, final DirectBuffer payload, final int offset, final int length) {
        return type == RecordDescriptor.SESSION && flags == EntryDescriptor.FLAG_KEEP_ALIVE && length == EntryDescriptor.CLOSE_LENGTH &&
            EntryDescriptor.sessionId(payload, offset) == SessionTable.SYNC_ID;
    }

    /** A sync entry was appended. It must be published before {@link #heldPosition} is called again. */
    public void onAppended(final long index) {
        firstIndex = Math.min(firstIndex, index);
        lastIndex = index;
    }

    /** @return the log position that this member may report as held; requests an fsync if that is not the end of the log. */
    public long heldPosition(final SyncerRequests syncer) {
        final long appended = log.appendedPosition();
        if (firstIndex == NONE) {
            return appended;
        }
        final long appendedIndex = WriteAheadLog.index(appended);
        final long durableIndex = WriteAheadLog.index(log.durablePosition());
        // The log may have been truncated.
        lastIndex = Math.min(lastIndex, appendedIndex);
        if (durableIndex >= lastIndex || firstIndex > lastIndex) {
            firstIndex = NONE;
            syncer.requestSync(0);
            return appended;
        }
        syncer.requestSync(lastIndex);
        return appended - appendedIndex + Math.max(durableIndex, firstIndex - 1);
    }
}
