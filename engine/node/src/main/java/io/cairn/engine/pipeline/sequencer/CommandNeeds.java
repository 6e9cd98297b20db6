package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.pipeline.space.FootprintRequest;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.census.BatchSummary;
import io.cairn.fsm.session.SessionTable;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * The most that the entry being admitted can take, which is what the {@link WriteRule}s compare. A batch of the key-value machine is decoded once for
 * all. Owner: the Sequencer.
 */
final class CommandNeeds {
    /** Stands in place of a record type, so that no rule takes such an entry for a client's change of its session. */
    private static final int FORGETTING = -1;

    /** Set by {@link #begin}. The id tells an entry that is offered again from the others. */
    long id;
    boolean isTimerDue;
    /** Set by {@link #validate}. The summary is null for any command but such a batch. */
    BatchSummary batch;
    int featureLevel;
    /** Set by {@link #estimate}. The bound is negative for a delete. The growth is the page bound, unless that does not fit the state. */
    int pages;
    int growth;
    int ticks;
    /** Set by {@link #price}: the length without a session's header, the cost on disk, and the part of it that a batch's pages take in memory. */
    int length;
    long costBytes;
    long batchPageBytes;
    /** Whether a census of the state, or the batch's footprint, might lower those. */
    boolean isOverestimate;
    boolean mayLocate;

    private final StateAdmission state;
    private final EntryCost cost;
    private int type;

    CommandNeeds(final StateAdmission state, final EntryCost cost) {
        this.state = state;
        this.cost = cost;
    }

    void begin(final int recordType, final int payloadCrc, final int payloadLength, final boolean hasDueTimer) {
        type = recordType;
        id = (long)payloadCrc << Integer.SIZE | payloadLength;
        isTimerDue = hasDueTimer;
        batch = null;
    }

    /** Returns the machine's status for the command. */
    int validate(final StateMachine machine, final DirectBuffer command, final int offset, final int commandLength) {
        batch = machine instanceof KeyValueStateMachine keyValues ? keyValues.summarizeBatch(command, offset, commandLength) : null;
        final int status = batch != null ? batch.status : machine.validate(command, offset, commandLength);
        if (status == ApplyStatus.OK) {
            featureLevel = batch != null ? batch.featureLevel : machine.featureLevel(command, offset, commandLength);
        }
        return status;
    }

    /** Call it for the command that was just found valid. */
    void estimate(final StateMachine machine, final DirectBuffer command, final int offset, final int commandLength) {
        pages(batch != null ? batch.pagesBound : machine.pagesBound(command, offset, commandLength));
        if (pages != 0 && state.isFull(pages)) {
            growth = batch != null ? batch.pagesGrowth : machine.pagesGrowth(command, offset, commandLength);
        }
        if (isTimerDue) {
            ticks = batch != null ? batch.ticksBound : machine.ticksBound(command, offset, commandLength);
        }
    }

    void pages(final int bound) {
        pages = bound;
        growth = bound;
        ticks = 0;
    }

    /** @param located the answered request for this batch's footprint, or null. */
    void price(final DirectBuffer buffer, final int offset, final int commandLength, final FootprintRequest located) {
        length = commandLength;
        final boolean isBatch = batch != null;
        costBytes = isBatch ? cost.batchBytes(batch.census, located == null ? null : located.footprint, length, isTimerDue) :
            cost.boundBytes(type, buffer, offset, length, pages, isTimerDue);
        batchPageBytes = isBatch ? Math.min(costBytes - cost.recordBytes(length), cost.pageBytes(Math.abs((long)pages))) : 0;
        isOverestimate = cost.isOverestimate();
        mayLocate = isBatch && located == null && EntryCost.isWorthLocating(batch.census);
    }

    /** Describes a tick that may fire a custom machine's timers. It counts the ticks of a burst, from 1. */
    void ofTick(final int number) {
        begin(RecordDescriptor.TICK, -1, -1, true);
        pages((int)Math.min(Integer.MAX_VALUE, number * cost.tickGrowthPages(state.headroomPages())));
        costBytes = cost.tickBytes();
        isOverestimate = cost.isOverestimate();
    }

    /** Describes an entry that forgets names. It is admitted like any delete, because no client needs it in order to free space. */
    void ofForgetting(final boolean hasDueTimer) {
        begin(FORGETTING, -1, -2, hasDueTimer);
        pages(SessionTable.FORGETTING_PAGES_BOUND);
        costBytes = cost.forgettingBytes(hasDueTimer);
        isOverestimate = cost.isOverestimate();
    }

    boolean isCommand() {
        return type == RecordDescriptor.COMMAND;
    }

    boolean isSession() {
        return type == RecordDescriptor.SESSION;
    }

    boolean isTick() {
        return type == RecordDescriptor.TICK;
    }

    /** Returns true if the entry may add data. */
    boolean isGrowth() {
        return pages > 0 || isTick();
    }
}
