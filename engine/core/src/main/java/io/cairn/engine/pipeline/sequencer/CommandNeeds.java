package io.cairn.engine.pipeline.sequencer;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateAdmission;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.census.BatchSummary;
import org.agrona.DirectBuffer;

/** What the state machine says about the command being admitted. A batch of the key-value machine is decoded once for all. Owner: the Sequencer. */
final class CommandNeeds {
    /** Set by {@link #validate}. The summary is null for any command but such a batch. */
    BatchSummary batch;
    int featureLevel;
    /** Set by {@link #estimate}. The growth is the page bound, unless that does not fit the state. */
    int pages;
    int growth;
    int ticks;

    private final StateAdmission state;

    CommandNeeds(final StateAdmission state) {
        this.state = state;
    }

    /** Returns the machine's status for the command. */
    int validate(final StateMachine machine, final DirectBuffer command, final int offset, final int length) {
        batch = machine instanceof KeyValueStateMachine keyValues ? keyValues.summarizeBatch(command, offset, length) : null;
        final int status = batch != null ? batch.status : machine.validate(command, offset, length);
        if (status == ApplyStatus.OK) {
            featureLevel = batch != null ? batch.featureLevel : machine.featureLevel(command, offset, length);
        }
        return status;
    }

    /** Call it for the command that was just found valid. */
    void estimate(final StateMachine machine, final DirectBuffer command, final int offset, final int length, final boolean isTimerDue) {
        pages = batch != null ? batch.pagesBound : machine.pagesBound(command, offset, length);
        growth = pages;
        ticks = 0;
        if (pages != 0 && state.isFull(pages)) {
            growth = batch != null ? batch.pagesGrowth : machine.pagesGrowth(command, offset, length);
        }
        if (isTimerDue) {
            ticks = batch != null ? batch.ticksBound : machine.ticksBound(command, offset, length);
        }
    }
}
