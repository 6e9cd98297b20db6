package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.page.Pin;

import java.util.concurrent.locks.LockSupport;

/**
 * Passes a frozen state from the Applier to the Snapshotter. One request runs at a time, and each write of the state field publishes the other
 * fields. The answer unparks the thread that made the request.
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
    private Thread requester;
    /** Not null from {@link #capture} until {@link #finish}. */
    private FrozenState captured;
    /** Not null from {@link #fail} until {@link #finish}. */
    private RuntimeException failure;
    /** The requested base of an incremental snapshot, which the Applier may lower, and the page epoch that was frozen there. */
    private long baseIndex;
    private long baseEpoch;
    /** Set when the engine closes, and never cleared. */
    private volatile boolean isFinal;

    /**
     * The state as of one entry. Whoever takes it must release the pin and close the state machine's snapshot.
     *
     * @param chain the entry's chain checksum.
     * @param logBytes the bytes of log that had been applied.
     * @param configuration the encoded cluster configuration as of the entry.
     * @param isCurrent false if the state is being rebuilt and still lacks entries that were applied earlier.
     */
    public record FrozenState(
        Pin pin,
        MachineSnapshot machineSnapshot,
        long index,
        long term,
        long timestampMs,
        int chain,
        long logBytes,
        byte[] configuration,
        boolean isCurrent) {
    }

    /** Asks the Applier to freeze the state, unless a request is in progress. */
    public void request() {
        request(0);
    }

    /** Asks the Applier to freeze the state for an incremental snapshot of the changes after the index {@code since}. */
    public void request(final long since) {
        if (state.get() == IDLE) {
            baseIndex = since;
            requester = Thread.currentThread();
            state.set(REQUESTED);
        }
    }

    /** Sets the base of an incremental snapshot: the requested index or an earlier one, and the page epoch frozen there. Called by the Applier. */
    public void setBase(final long index, final long epoch) {
        baseIndex = index;
        baseEpoch = epoch;
    }

    public long baseIndex() {
        return baseIndex;
    }

    public long baseEpoch() {
        return baseEpoch;
    }

    public boolean isRequested() {
        return state.get() == REQUESTED;
    }

    /** Announces that the engine is closing and that its last snapshot must include every applied entry. Any thread may call this. */
    public void expectFinal() {
        isFinal = true;
    }

    /** Returns true if the Applier must stop applying new entries, because the last snapshot is being taken. */
    public boolean isFinalExpected() {
        return isFinal;
    }

    /** Publishes the frozen state. The Applier calls this between two entries. */
    public void capture(final FrozenState frozen) {
        captured = frozen;
        state.set(CAPTURED);
        LockSupport.unpark(requester);
    }

    /** Reports that the Applier could not freeze the state, which fails this snapshot. */
    public void fail(final RuntimeException cause) {
        failure = cause;
        state.set(FAILED);
        LockSupport.unpark(requester);
    }

    public boolean isFailed() {
        return state.get() == FAILED;
    }

    public RuntimeException failure() {
        return failure;
    }

    public boolean isCaptured() {
        return state.get() == CAPTURED;
    }

    public FrozenState captured() {
        return captured;
    }

    /** Ends the request. The Snapshotter calls this after it has written or abandoned the snapshot. */
    public void finish() {
        captured = null;
        failure = null;
        state.set(IDLE);
    }
}
