package io.cairn.fsm;

import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.salvage.KeySpan;
import io.cairn.fsm.salvage.Losses;
import io.cairn.fsm.salvage.PartialState;
import io.cairn.fsm.salvage.StoredTrees;
import io.cairn.fsm.session.SessionTable;
import org.agrona.DirectBuffer;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The key-value machine over a snapshot that has lost pages. It applies the rest of the log and answers queries. Its tables are only the overlay of
 * {@link PartialRows}, so they must never be stored, and the replies to its commands mean nothing. Owned by the applying thread.
 */
final class PartialMachine implements StateMachine, PartialState {
    private final StoredTrees stored;
    private final Tables tables;
    private final KeyValueStateMachine machine = new KeyValueStateMachine();
    private final boolean hasSessions;
    private PartialReplay replay;
    /** Null after a command, which may have replaced the rows. */
    private PartialQueries queries;
    private boolean isNextCommandInDoubt;
    private long timeMs;
    /** No row of the snapshot expires between {@link #timeMs} and this time. */
    private long nextExpiryMs;

    /** Copies the catalog and the sessions into the empty tables. */
    PartialMachine(final StoredTrees stored, final Tables tables) {
        this.stored = stored;
        this.tables = tables;
        stored.tables().forEach(table -> tables.create(table.name(), table.id()));
        tables.nextTableId(stored.nextTableId());
        final PartialRows.Prefix sessions = new PartialRows.Prefix(Long.MAX_VALUE);
        hasSessions = stored.visit(tables.tableId(SessionTable.TABLE_NAME), KeySpan.ALL, false, sessions);
        if (hasSessions) {
            sessions.copyTo(tables.table(SessionTable.TABLE_NAME));
        }
    }

    @Override
    public void open(final StateMachineContext context) {
        machine.open(context);
        replay = new PartialReplay(stored, tables, machine, hasSessions);
    }

    @Override
    public void restore(final SnapshotSource source) {
        machine.restore(source);
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return machine.validate(command, offset, length);
    }

    @Override
    public boolean doubtsSessionCommand() {
        isNextCommandInDoubt = !hasSessions;
        return isNextCommandInDoubt;
    }

    @Override
    public boolean hasSessions() {
        return hasSessions;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        timeMs = entry.timestampMs();
        replay.apply(entry, !isNextCommandInDoubt, reply);
        isNextCommandInDoubt = false;
        queries = null;
    }

    @Override
    public void tick(final LogEntry entry) {
        timeMs = entry.timestampMs();
        machine.tick(entry);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        if (queries == null) {
            queries = new PartialQueries(replay.rows(), tables.arena());
        }
        queries.query(request, offset, length, logTimeMs, reply);
    }

    @Override
    public boolean hasTimers() {
        return nextTimerMs() < LeaseRules.FIRST_ID;
    }

    /** Reads use log time, so keys expire only if the node goes on logging ticks. */
    @Override
    public long nextTimerMs() {
        if (nextExpiryMs <= timeMs) {
            nextExpiryMs = replay.rows().nextStoredExpiryMs(timeMs);
        }
        return machine.hasTimers() ? Math.min(nextExpiryMs, machine.nextTimerMs()) : nextExpiryMs;
    }

    PartialRows freeze() {
        return replay.share();
    }

    @Override
    public Losses losses() {
        final PartialRows rows = replay.rows();
        final Map<String, List<KeySpan>> keys = new TreeMap<>();
        keys.put(KeyValueStateMachine.DEFAULT_TABLE_NAME, rows.lostRanges(KeyValueCommands.DEFAULT_TABLE));
        rows.overlay().forEachNamed((tableId, name, size) -> {
            // Indexes are built again from their tables.
            if (!IndexKeys.TABLE_NAME.equals(name)) {
                keys.put(name, rows.lostRanges(tableId));
            }
        });
        keys.values().removeIf(List::isEmpty);
        return new Losses(keys, replay.skipped());
    }

    @Override
    public MachineSnapshot snapshot() {
        throw PartialQueries.unavailable("the whole state");
    }

    @Override
    public void close() {
        stored.close();
    }
}
