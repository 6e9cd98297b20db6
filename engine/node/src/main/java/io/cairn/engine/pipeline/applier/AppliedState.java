package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.session.SessionTable;

/** The state that entries are applied to, and its position in the log. Owner: the Applier. */
final class AppliedState {
    /** The parts of the current state. They change together, in {@link #use}. */
    StateMachine machine;
    SessionTable sessions;
    Tables tables;
    PageMemory memory;
    ReadViews views;
    boolean hasLostPages;
    /** The last entry in the current state. It is committed, and decreases only when a damaged state is replaced. */
    long index;
    /** The highest index ever applied and answered. It never decreases, and exceeds {@link #index} only while a rebuilt state catches up. */
    long indexMax;
    /** The term, log time and chain checksum of the entry at {@link #index}. While an entry is being applied, they are that entry's. */
    long term;
    long timestampMs;
    int chain;
    /** The encoded cluster configuration as of {@link #index}. Null on a new member until its configuration is known. */
    byte[] configuration;
    /** The size in the log of the entries applied since startup, without those that a rebuild applies again. */
    long logBytes;
    /** True if entries are missing between the state and the log, so that nothing can be applied until a snapshot is installed. */
    boolean hasLogGap;
    /** False if the Applier's cursor must seek the entry after {@link #index} before it reads on. */
    boolean isCursorPositioned = true;

    /** Switches to a state that ends with the entry at {@code appliedIndex}. It reads no page, so it cannot fail on a damaged one. */
    void use(final NodeState next, final long appliedIndex) {
        machine = next.machine();
        sessions = next.sessions();
        tables = next.tables();
        memory = tables.arena().memory();
        views = next.views();
        hasLostPages = next.hasLostPages();
        index = appliedIndex;
        indexMax = Math.max(index, indexMax);
        term = next.term();
        timestampMs = next.timestampMs();
        chain = next.chain();
    }

    boolean isCatchingUp() {
        return index < indexMax;
    }

    void publishVersions(final PipelinePositions positions) {
        positions.stateFeatureLevel.set(sessions.featureLevel());
        positions.machineVersion.set(sessions.machineVersion());
    }
}
