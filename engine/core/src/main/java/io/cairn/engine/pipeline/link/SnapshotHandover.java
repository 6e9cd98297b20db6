package io.cairn.engine.pipeline.link;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.page.Pin;

/**
 * Passes a frozen state from the Applier to the Snapshotter: one at a time, the state field orders everything else.
 *
 * <pre>
 *   IDLE --Snapshotter--> REQUESTED --Applier--> CAPTURED or FAILED --Snapshotter--> IDLE
 * </pre>
 */
public final class SnapshotHandover {
    private static final long IDLE = 0;
    private static final long REQUESTED = 1;
    private static final long CAPTURED = 2;
    private static final long FAILED = 3;

    private final Position state = new Position(IDLE);
    private Pin pin;
    private MachineSnapshot machineSnapshot;
    private long index;
    private long term;
    private long timestampMs;
    private int chain;
    private long logBytes;
    private byte[] configuration;
    private RuntimeException failure;
    private long baseIndex;
    private long baseEpoch;
    private boolean isCurrent;
    private volatile boolean isLast;

    /** Snapshotter. */
    public void request() {
        request(0);
    }

    /** Snapshotter: of use only where it is known what has changed behind an entry. */
    public void request(final long since) {
        if (state.get() == IDLE) {
            baseIndex = since;
            state.set(REQUESTED);
        }
    }

    /** Applier: the epoch that was frozen as of an entry, the one that was asked for or one before it. */
    public void base(final long index, final long epoch) {
        baseIndex = index;
        baseEpoch = epoch;
    }

    public long baseIndex() {
        return baseIndex;
    }

    public long baseEpoch() {
        return baseEpoch;
    }

    /** Applier. */
    public boolean isRequested() {
        return state.get() == REQUESTED;
    }

    /** Applier, before the capture: false for a state that is being rebuilt, and lacks entries that were applied before. */
    public void current(final boolean value) {
        isCurrent = value;
    }

    /** Any thread: the engine is closing, and its last snapshot is to include every applied entry. */
    public void expectLast() {
        isLast = true;
    }

    /** Applier: true if it must not apply new entries any more. */
    public boolean isLastExpected() {
        return isLast;
    }

    public boolean isCurrent() {
        return isCurrent;
    }

    /** Applier, between two entries. */
    public void capture(
        final Pin heldPin,
        final MachineSnapshot snapshot,
        final long appliedIndex,
        final long appliedTerm,
        final long appliedTimestampMs,
        final int appliedChain,
        final long appliedLogBytes,
        final byte[] appliedConfiguration) {
        pin = heldPin;
        machineSnapshot = snapshot;
        index = appliedIndex;
        term = appliedTerm;
        timestampMs = appliedTimestampMs;
        chain = appliedChain;
        logBytes = appliedLogBytes;
        configuration = appliedConfiguration;
        state.set(CAPTURED);
    }

    /** Applier: the state could not be captured; there will be no snapshot this time. */
    public void fail(final RuntimeException cause) {
        failure = cause;
        state.set(FAILED);
    }

    /** Snapshotter. */
    public boolean isFailed() {
        return state.get() == FAILED;
    }

    public RuntimeException failure() {
        return failure;
    }

    /** Snapshotter. */
    public boolean isCaptured() {
        return state.get() == CAPTURED;
    }

    /** Snapshotter: what was captured has been written or abandoned. */
    public void done() {
        pin = null;
        machineSnapshot = null;
        failure = null;
        state.set(IDLE);
    }

    public Pin pin() {
        return pin;
    }

    public MachineSnapshot machineSnapshot() {
        return machineSnapshot;
    }

    public long index() {
        return index;
    }

    public long term() {
        return term;
    }

    public long timestampMs() {
        return timestampMs;
    }

    /** Bytes of log that had been applied when the state was frozen. */
    public long logBytes() {
        return logBytes;
    }

    /** The configuration as of the index. */
    public byte[] configuration() {
        return configuration;
    }

    public int chain() {
        return chain;
    }
}
