package io.cairn.engine.pipeline;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateMachine;
import org.agrona.concurrent.NanoClock;

/**
 * Runs a member's Sequencer between the rows of a large batch, if the Applier shares its thread. So a leader keeps sending heartbeats, and a follower
 * keeps answering them. This is safe because it is an interleaving that dedicated threads have too, and the Sequencer never waits for the Applier. An
 * Applier that hangs gives no turns. Owner: the thread of both agents.
 */
final class SequencerTurns {
    private static final int ROWS_PER_CLOCK_READ = 16;
    /** A message leaves in the turn after the one that sends it. */
    private static final int TURNS_PER_HEARTBEAT = 8;

    private final SequencerAgent sequencer;
    private final NodeStorage storage;
    private final EngineFailure failure;
    private final NanoClock clock;
    private final boolean isMember;
    private final long intervalNs;
    /** The machine that reports its rows here, if it can. */
    private StateMachine machine;
    /** The rows since {@link #beforeApplying}. {@link #turnAtNs} is valid once the clock has been read for them. */
    private long rowCount;
    private long turnAtNs;

    SequencerTurns(final NodeSettings settings, final NodeStorage storage, final SequencerAgent sequencer, final EngineFailure failure) {
        this.sequencer = sequencer;
        this.storage = storage;
        this.failure = failure;
        clock = settings.nanoClock();
        isMember = settings.member();
        intervalNs = settings.configuration().durationNs(ConfigKeys.CLUSTER_HEARTBEAT) / TURNS_PER_HEARTBEAT;
    }

    /** Must precede each duty cycle of an Applier on the Sequencer's thread. The last one may have replaced the state. */
    void beforeApplying() {
        rowCount = 0;
        if (isMember && machine != storage.state().machine()) {
            machine = storage.state().machine();
            if (machine instanceof KeyValueStateMachine keyValues) {
                keyValues.betweenRows(this::onRow);
            }
        }
    }

    private void onRow() {
        if (++rowCount % ROWS_PER_CLOCK_READ != 0) {
            return;
        }
        if (rowCount > ROWS_PER_CLOCK_READ) {
            if (clock.nanoTime() - turnAtNs < 0 || failure.isFailed()) {
                return;
            }
            runSequencer();
        }
        turnAtNs = clock.nanoTime() + intervalNs;
    }

    /** The entry is committed, so it is finished even if the Sequencer fails. An exception would be blamed on the state machine. */
    private void runSequencer() {
        try {
            sequencer.doWork();
        } catch (final Throwable ex) {
            failure.report(ex);
        }
    }
}
