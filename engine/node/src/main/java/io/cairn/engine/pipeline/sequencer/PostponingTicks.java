package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.Postponement;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/**
 * Logs the ticks that postpone the deadlines of leases and sessions while renewals may be waiting at this leader: in its socket, or behind a command
 * that blocks the others.
 *
 * <p>Such a tick precedes every other entry with its timestamp, so a log that has an entry also has the postponement up to it, less
 * {@link #STEP_MIN_NS}. A crash therefore loses no more. Owner: the Sequencer.
 */
final class PostponingTicks {
    private static final long STEP_MIN_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Postponement postponement = new Postponement();
    private final UnsafeBuffer payload = new UnsafeBuffer(new byte[EntryDescriptor.POSTPONE_LENGTH]);
    private final RequestSource clients;
    private final PipelinePositions positions;
    private final Waiting waiting;
    private final LogTail tail;
    private long blockedNs;
    private long unloggedNs;

    PostponingTicks(final RequestSource clients, final PipelinePositions positions, final Waiting waiting, final LogTail tail) {
        this.clients = clients;
        this.positions = positions;
        this.waiting = waiting;
        this.tail = tail;
    }

    /** Call this on a leader whenever log time has advanced, before anything else is appended. Returns the number of entries appended. */
    int onStep(final long stepNs) {
        if (positions.nextTimerMs.get() == PipelinePositions.NO_TIMER || positions.featureLevel.get() < FeatureLevel.CHECKED_WRITES) {
            unloggedNs = 0;
            return 0;
        }
        blockedNs = waiting.blocksOthers() ? blockedNs + stepNs : 0;
        unloggedNs += postponement.onStep(stepNs, Math.max(blockedNs, clients.lagNs()));
        if (unloggedNs < STEP_MIN_NS) {
            return 0;
        }
        payload.putLong(0, TimeUnit.NANOSECONDS.toMillis(unloggedNs));
        final int appended = tail.appendControl(RecordDescriptor.TICK, EntryDescriptor.FLAG_POSTPONE, payload, EntryDescriptor.POSTPONE_LENGTH);
        unloggedNs = appended == 0 ? unloggedNs : 0;
        return appended;
    }
}
