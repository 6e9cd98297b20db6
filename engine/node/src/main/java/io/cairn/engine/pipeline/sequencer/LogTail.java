package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.config.Durability;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.RaftCore;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Appends a leader's entries to the log: assigns their index, term and timestamp, and publishes them once per duty cycle. Owner: the Sequencer. */
final class LogTail {
    private final RaftCore core;
    private final WriteAheadLog log;
    private final MemberCore member;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final Wakeup syncerWakeup;
    private final Durability durability;
    private final CommitTimer commitTimer;
    private final UnsafeBuffer emptyPayload = new UnsafeBuffer(new byte[8]);
    private final int emptyCrc = Crc32c.compute(emptyPayload, 0, 0);

    /** The last appended entry. On a leader it exceeds the Raft core's last index only while {@link #hasUnpublished} is true. */
    private long lastIndex;
    /** The log time of the next entries. */
    private long timestampMs;
    /** The value of {@link #timestampMs} when this node last published an entry of its own; 0 before that. */
    private long lastEntryMs;
    /** The client entries appended since startup, published or not, and their payload bytes. */
    private long commandCount;
    private long commandBytes;
    /** True while the log holds entries that neither its readers nor the Raft core know of. */
    private boolean hasUnpublished;
    private boolean lacksSpaceForTicks;

    LogTail(
        final MemberCore member,
        final PipelinePositions positions,
        final PipelineCounts counts,
        final Wakeup syncerWakeup,
        final Durability durability,
        final CommitTimer commitTimer) {
        this.member = member;
        this.positions = positions;
        this.counts = counts;
        this.syncerWakeup = syncerWakeup;
        this.durability = durability;
        this.commitTimer = commitTimer;
        core = member.core;
        log = member.log;
        lastIndex = core.lastIndex();
    }

    /** Returns the last appended index, including entries that are not published yet. */
    long lastIndex() {
        return lastIndex;
    }

    /** Returns the last entry that this member has fsynced, or 0 if commits wait for no fsync. */
    long syncedIndex() {
        return durability == Durability.GROUP ? WriteAheadLog.index(log.durablePosition()) : 0;
    }

    /** Rereads the last index after replication, truncation or an installed snapshot may have changed it. */
    void refresh() {
        lastIndex = core.lastIndex();
    }

    /** Returns the log time that the next entries will get. */
    long timestampMs() {
        return timestampMs;
    }

    void timestampMs(final long value) {
        timestampMs = value;
    }

    long lastEntryMs() {
        return lastEntryMs;
    }

    /** Appends a client's entry. Returns its index, or a negative log status that the caller must pass to {@link #onRefused}. */
    long append(final int type, final int flags, final int crc, final DirectBuffer payload, final int offset, final int length) {
        final long index = log.append(type, flags, lastIndex + 1, core.term(), timestampMs, crc, payload, offset, length);
        if (index > 0) {
            lastIndex = index;
            commandCount++;
            commandBytes += length;
            hasUnpublished = true;
        }
        return index;
    }

    /** Appends up to {@code count} ticks, and returns how many the log accepted. They are published with this cycle's commands. */
    int appendTicks(final int count) {
        int appended = 0;
        while (appended < count && tryAppendTick()) {
            lastIndex++;
            appended++;
            hasUnpublished = true;
        }
        return appended;
    }

    private boolean tryAppendTick() {
        final long result = log.append(RecordDescriptor.TICK, 0, lastIndex + 1, core.term(), timestampMs, emptyCrc, emptyPayload, 0, 0);
        lacksSpaceForTicks = result == WriteAheadLog.NO_SPACE;
        return result > 0;
    }

    /** Returns true if the disk had no room for the last tick that {@link #appendTicks} tried. */
    boolean lacksSpaceForTicks() {
        return lacksSpaceForTicks;
    }

    /** Appends a control entry without a payload. */
    int appendControl(final int type, final int flags) {
        return appendControl(type, flags, emptyPayload, 0);
    }

    /**
     * Appends and publishes one of the engine's own entries. Returns 1 on success, and otherwise 0. No client waits for such an entry, so it needs no
     * pending slot; that lets a term's first entry be appended before replay has finished.
     */
    int appendControl(final int type, final int flags, final DirectBuffer payload, final int length) {
        final long index = lastIndex + 1;
        final long result = log.append(type, flags, index, core.term(), timestampMs, Crc32c.compute(payload, 0, length), payload, 0, length);
        if (result != index) {
            onRefused(result);
            return 0;
        }
        lastIndex = index;
        lastEntryMs = timestampMs;
        member.isLogFull = false;
        log.publish();
        core.log().onAppended(index);
        positions.appended.set(index);
        syncerWakeup.signal();
        return 1;
    }

    /** Handles a failed append. Returns true if the disk is full and this member gives up leadership. */
    boolean onRefused(final long result) {
        if (result == WriteAheadLog.NOT_READY) {
            counts.stalledAppends.set(counts.stalledAppends.getPlain() + 1);
        }
        if (result != WriteAheadLog.NO_SPACE) {
            return false;
        }
        publish();
        member.isLogFull = true;
        return core.log().onLogFull();
    }

    void publish() {
        if (!hasUnpublished) {
            return;
        }
        hasUnpublished = false;
        lastEntryMs = timestampMs;
        member.isLogFull = false;
        log.publish();
        core.log().onAppendedUpTo(lastIndex);
        positions.appended.set(lastIndex);
        commitTimer.onAppended(core.term(), lastIndex, commandCount - counts.commands.getPlain());
        counts.commands.set(commandCount);
        counts.commandBytes.set(commandBytes);
        if (durability == Durability.GROUP) {
            syncerWakeup.signal();
        }
    }
}
