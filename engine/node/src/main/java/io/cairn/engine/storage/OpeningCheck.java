package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.ReplayRules;
import io.cairn.fsm.state.ContentHash;
import io.cairn.fsm.trace.ChangeGate;
import org.agrona.ExpandableArrayBuffer;

/**
 * Refuses a machine whose {@code open} and {@code restore} create two {@code Timers} or change a timer. Each
 * member runs these methods at another point of the log, so the members would differ. Only the result counts: a machine may write again what is
 * there. The changes are only in memory, so a refusal loses nothing. Used by the thread that opens the state.
 */
final class OpeningCheck {
    private final Tables tables;
    private final String machineName;
    /** The hash of the timers before their first change, or null if there was none. */
    private Long hashBefore;
    private long timersCreatedCount;

    /** Starts to watch the state. */
    OpeningCheck(final NodeState state, final NodeSettings settings, final boolean isNewLog) {
        tables = state.tables();
        machineName = settings.stateMachineName();
        timersCreatedCount = tables.gate().timersCreatedCount();
        tables.gate().watcher(ReplayRules.allowsTimersInOpen(isNewLog, state.index()) ? null : this::beforeTimerChange);
    }

    private void beforeTimerChange() {
        if (hashBefore == null) {
            hashBefore = hash();
        }
    }

    /** Call this after {@code open}, and after {@code restore}, which may replace the timers of {@code open}. */
    void afterCallback() {
        if (tables.gate().timersCreatedCount() - timersCreatedCount > 1) {
            throw new EngineException(ChangeGate.TWO_TIMERS);
        }
        timersCreatedCount = tables.gate().timersCreatedCount();
    }

    void finish() {
        tables.gate().watcher(null);
        if (hashBefore != null && hashBefore != hash()) {
            throw new EngineException("the state machine '" + machineName + "' changed a timer in open() or restore(), so its state " +
                "would depend on when a node restarts: do that in apply(), or raise version() and do it in upgrade()");
        }
    }

    private long hash() {
        final ContentHash hash = new ContentHash();
        final ExpandableArrayBuffer value = new ExpandableArrayBuffer();
        final BTree table = tables.table(ChangeGate.TIMERS_TABLE);
        final BTreeCursor cursor = table == null ? null : table.cursor();
        for (boolean isOn = cursor != null && cursor.seekFirst(); isOn; isOn = cursor.next()) {
            hash.add(cursor.key(), 0, cursor.keyLength());
            hash.endField();
            value.checkLimit(cursor.valueLength());
            cursor.copyValue(value, 0, cursor.valueLength());
            hash.add(value, 0, cursor.valueLength());
            hash.endField();
        }
        return hash.value();
    }
}
