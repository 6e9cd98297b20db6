package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.net.peer.RecordRun;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.Message;
import io.cairn.engine.raft.Outcome;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.RaftLog;
import io.cairn.wal.LogCursor;
import io.cairn.wal.LogRepair;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Performs the I/O for {@link io.cairn.engine.raft.Repair} on the Sequencer's thread. It reads the records that peers request, passes received
 * records to the Syncer, which alone may write and fsync them, and reports the result to the Raft core.
 *
 * <p>Crash safety: a record counts as repaired only after the Syncer has fsynced it ({@link LogRepair}), and only then is the core notified. Records
 * are copied before their message is released. Allocates only during a repair.
 */
final class Repairer {
    /** The maximum number of records in one repair response. */
    static final int RECORDS_MAX = 16;

    private final RaftCore core;
    private final WriteAheadLog log;
    private final LogRepair repairs;
    private final LogTerms logTerms;
    private final SyncerRequests syncerRequests;
    private final PipelineCounts counts;
    private final Configurations configurations;
    private final Wakeup syncerWakeup;
    private final RecordRun run = new RecordRun();
    /** Created at first use. It pins a segment only from {@link #readRecords} until {@link #releaseCursor}. */
    private LogCursor cursor;
    /** A copy of {@link #receivedCount} records from {@link #receivedIndex} on. It must not change while {@link #isWriting} is true. */
    private UnsafeBuffer received = new UnsafeBuffer(0, 0);
    private int receivedCount;
    private long receivedIndex;
    /** True from submitting the received records to the Syncer until the Raft core has been told the result. */
    private boolean isWriting;
    /** True from asking the Syncer to record that the log has regained its end until the Raft core has been told. */
    private boolean isEndRecoveryPending;
    /** True if the log was marked as unverified at startup, until the Syncer is asked to clear that mark. */
    private boolean isStoredAsUnverified;
    /** The number of damaged ranges and the first damaged index when the Raft core was last notified. */
    private int reportedRangeCount;
    private long reportedFirstIndex = RaftLog.NO_FAULT;
    /** The highest timestamp among the entries repaired since startup, or 0. */
    private long lastTimestampMs;

    Repairer(final MemberCore member, final SyncerRequests syncer, final PipelineCounts counts) {
        this.counts = counts;
        core = member.core;
        log = member.log;
        repairs = log.repairs();
        isStoredAsUnverified = repairs.isUnverified();
        logTerms = member.logTerms;
        configurations = member.configurations;
        syncerRequests = syncer;
        syncerWakeup = syncer.wakeup();
    }

    /** Notifies the Raft core and returns true if damage was found or repaired since the last call. */
    boolean hasDamageChanged() {
        if (repairs.isAnySuspect()) {
            syncerWakeup.signal();
        }
        final long first = logTerms.faultyFrom(0);
        final int count = logTerms.faultyCount();
        if (count == reportedRangeCount && first == reportedFirstIndex) {
            return false;
        }
        reportedRangeCount = count;
        reportedFirstIndex = first;
        counts.faultyRanges.set(count);
        core.repair().onFaults();
        return true;
    }

    /** Copies the records of a peer's repair response and asks the Syncer to write them to the log. */
    void submitRecords(final Message message, final RecordRun records) {
        final int length = records.length();
        if (received.capacity() < length) {
            received = new UnsafeBuffer(NativeMemory.allocate(length));
        }
        received.putBytes(0, records.buffer(), 0, length);
        receivedIndex = message.logIndex;
        receivedCount = core.repair().verifiableCount(records.count());
        isWriting = true;
        syncerRequests.repair.submit(new SyncerRequests.Repair(received, receivedIndex, receivedCount, length));
    }

    /**
     * Reports finished repair writes to the Raft core, and persists that the log is verified or has regained its lost end.
     *
     * @return {@link Outcome#TRUNCATE} if the caller must truncate the log now, {@link Outcome#DONE} if a write has finished, or else
     *     {@link Outcome#IGNORED}.
     */
    int pollResults() {
        if (isStoredAsUnverified && !core.isLogUnverified()) {
            // Nothing needs to wait for this write: if a crash loses it, the log is simply verified again.
            isStoredAsUnverified = false;
            syncerRequests.logVerified.submit(null);
        }
        if (core.repair().isEndRecovered() && !isEndRecoveryPending) {
            isEndRecoveryPending = true;
            syncerRequests.endRecovered.submit(null);
        }
        if (isEndRecoveryPending && syncerRequests.endRecovered.isDone()) {
            isEndRecoveryPending = false;
            core.repair().setEndLost(false);
        }
        if (!isWriting || !syncerRequests.repair.isDone() || core.isBusy()) {
            return Outcome.IGNORED;
        }
        isWriting = false;
        final int written = syncerRequests.repair.result().count();
        int at = 0;
        for (int i = 0; i < written; i++) {
            final int length = received.getInt(at) - RecordDescriptor.HEADER_LENGTH;
            lastTimestampMs = Math.max(lastTimestampMs, received.getLong(at + RecordDescriptor.TIMESTAMP_OFFSET));
            if (received.getShort(at + RecordDescriptor.TYPE_OFFSET) == RecordDescriptor.CONFIGURATION) {
                onConfiguration(receivedIndex + i, at, length);
            }
            at += RecordDescriptor.alignedLength(length);
        }
        counts.repairedRecords.set(counts.repairedRecords.getPlain() + written);
        return core.repair().onWritten(syncerRequests.repair.result().result() == LogRepair.MISMATCH);
    }

    private void onConfiguration(final long index, final int at, final int length) {
        if (index > configurations.index()) {
            configurations.adopt(index, ConfigurationCodec.decode(received, at + RecordDescriptor.HEADER_LENGTH, length));
            core.log().onConfigurationRepaired();
        }
    }

    /**
     * Reads the records from {@code index} on for a peer's repair request.
     *
     * @param bytesMax the number of bytes that fit in one message.
     * @return the records, or null if they cannot be read or are damaged.
     */
    RecordRun readRecords(final long index, final int bytesMax) {
        if (cursor == null) {
            cursor = log.newCursor();
        }
        if (!cursor.seek(index) || !cursor.nextRun(index + RECORDS_MAX - 1, bytesMax) || !cursor.verifyRun()) {
            cursor.release();
            return null;
        }
        run.wrap(cursor.buffer(), cursor.runOffset(), cursor.runLength(), cursor.runCount(), cursor.segmentId());
        return run;
    }

    /** Releases the records returned by {@link #readRecords}, whether or not they were sent. */
    void releaseCursor() {
        if (cursor != null) {
            cursor.release();
        }
    }

    /** Returns the highest timestamp among the repaired entries. */
    long lastTimestampMs() {
        return lastTimestampMs;
    }

    void close() {
        CloseHelper.close(cursor);
    }
}
