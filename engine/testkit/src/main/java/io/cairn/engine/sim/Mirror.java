package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.PositionLostException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.wal.WalException;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.StorageException;

import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A watcher that builds a copy of the store from the change stream, and compares the two whenever they are at the same index. It can resume on any
 * member. It loads the full state only at the start and when the stream cannot continue. Single-threaded.
 */
final class Mirror {
    private static final int MOVE_ONE_IN = 8;
    private static final int POLL_MAX = 50;

    private final List<SimulatedMember> members;
    private final SplittableRandom random;
    private final long pauseMaxNs;
    private final Coverage coverage;
    private final KeyValueChanges changes;
    private SimulatedMember member;
    private StorageEngine engine;
    private ChangeStream stream;
    private Rows rows;
    /** Where the next stream resumes. */
    private StreamPosition position;
    private long comparedIndex;
    private long dueNs;
    private boolean isFromBeforeRestore;
    private boolean isUndone;

    /** @param pauseMaxNs the maximum time between polls. A long pause spans snapshots and restarts. */
    Mirror(final List<SimulatedMember> members, final SplittableRandom random, final long pauseMaxNs, final Coverage coverage) {
        this.members = members;
        this.random = random;
        this.pauseMaxNs = pauseMaxNs;
        this.coverage = coverage;
        changes = new KeyValueChanges(change -> apply(change, rows, coverage));
    }

    void step(final long nowNs) {
        if (nowNs < dueNs) {
            return;
        }
        final boolean stays = member != null && member.engine() == engine && random.nextInt(MOVE_ONE_IN) > 0;
        final SimulatedMember source = stays ? member : members.get(random.nextInt(members.size()));
        if (source.isAwake() && source.hasState() && source.engine().appliedIndex() > 0) {
            dueNs = nowNs + random.nextLong(pauseMaxNs);
            follow(source);
        }
    }

    /** Records a restore from backup, after which the change stream must reject this watcher's old position. */
    void onRestored() {
        isFromBeforeRestore = true;
    }

    /** Records a restart of the only node. The stream must reject this watcher's position if, and only if, the log has lost that entry. */
    void onRecovered(final long lastIndex) {
        unsubscribe();
        isUndone |= position != null && position.index() > lastIndex;
    }

    /** Catches up with a member's change stream and compares the mirror with its store. */
    void follow(final SimulatedMember source) {
        try {
            if (source.engine() != engine) {
                moveTo(source);
            }
            catchUp();
        } catch (final HistoryChangedException ex) {
            if (!isFromBeforeRestore && !isUndone) {
                throw ex;
            }
            coverage.add(isUndone ? Coverage.Event.UNDONE_WATCH_REFUSED : Coverage.Event.OLD_WATCH_REFUSED);
            load();
        } catch (final SimulatedCrash | WalException | EngineException | StorageException ex) {
            if (!source.explains(ex)) {
                throw ex;
            }
            unsubscribe();
            member = null;
            engine = null;
        }
    }

    private void moveTo(final SimulatedMember source) {
        unsubscribe();
        member = source;
        engine = source.engine();
        if (rows == null) {
            load();
            return;
        }
        stream = engine.subscribe(position);
        coverage.add(Coverage.Event.MIRROR_RESUMED);
    }

    private void unsubscribe() {
        if (stream != null) {
            position = stream.position();
            if (member.engine() == engine) {
                stream.close();
            }
            stream = null;
        }
    }

    private void load() {
        unsubscribe();
        rows = Rows.copyOf(engine);
        position = engine.position();
        comparedIndex = position.index();
        stream = engine.subscribe(position);
        isUndone = false;
        isFromBeforeRestore = false;
    }

    /** Reads all that the member has applied. Returns false if the next entry is compacted. */
    private boolean drain() {
        try {
            int count;
            do {
                count = stream.poll(changes, 1 + random.nextInt(POLL_MAX));
            } while (count > 0);
            return true;
        } catch (final HistoryChangedException ex) {
            throw ex;
        } catch (final PositionLostException compacted) {
            return false;
        }
    }

    private void catchUp() {
        final boolean isCompacted = !drain();
        if (isFromBeforeRestore) {
            throw new AssertionError("watch goes on after a restore: member " + member.id() + " accepts " + position + " of the lost history");
        }
        if (isUndone && !isCompacted) {
            throw new AssertionError("watch goes on after a power loss: member " + member.id() + " accepts " + position + ", which was undone");
        }
        final long index = stream.nextIndex() - 1;
        // While a snapshot is installed, the state can be past the end of the old log.
        final boolean isLogComplete = !member.hasDiskFaults() && engine.appliedIndex() <= EngineAccess.log(engine).lastIndex();
        if (isCompacted) {
            // That log may also reach further, with entries that this member has neither committed nor applied.
            final boolean isSkipped = index + 1 > engine.committedIndex();
            if (isLogComplete && !isSkipped && index + 1 >= engine.firstIndex()) {
                throw new AssertionError("stream is compacted too early: member " + member.id() + " has its log from entry " + engine.firstIndex() +
                    " and refuses entry " + (index + 1));
            }
            coverage.add(Coverage.Event.MIRROR_RELOADED);
            load();
        } else if (index == engine.appliedIndex() && index != comparedIndex) {
            final String difference = rows.differenceFrom(Rows.copyOf(engine));
            if (difference != null) {
                throw new AssertionError("mirror differs from the store: member " + member.id() + " at entry " + index + ", equal at entry " +
                    comparedIndex + ": " + difference);
            }
            comparedIndex = index;
            coverage.add(Coverage.Event.MIRROR_COMPARED);
        } else if (index < engine.appliedIndex() && isLogComplete) {
            throw new AssertionError("stream does not advance: at entry " + index + ", member " + member.id() + " at " + engine.appliedIndex());
        }
    }

    static void apply(final KeyValueChange change, final Rows rows, final Coverage coverage) {
        final String key = Rows.text(change.key());
        final String value = Rows.text(change.value());
        final TreeMap<String, Rows.Value> table = rows.table(change.tableId());
        if (table == null && change.kind() != KeyValueChange.Kind.CREATE_TABLE) {
            throw new AssertionError("mirror differs from the store: entry " + change.index() + " changes the unknown table " + change.tableId());
        }
        switch (change.kind()) {
            case PUT -> table.put(key, new Rows.Value(value, change.expiryMs()));
            case DELETE -> table.remove(key);
            case INCREMENT -> {
                final Rows.Value before = table.getOrDefault(key, new Rows.Value("0", Rows.NEVER));
                table.put(key, new Rows.Value(Long.toString(Long.parseLong(before.text()) + change.number()), before.expiryMs()));
            }
            case DELETE_RANGE -> {
                (value.isEmpty() ? table.tailMap(key) : table.subMap(key, value)).clear();
                coverage.add(Coverage.Event.MIRROR_SAW_RANGE);
            }
            case EXPIRE -> {
                table.remove(key);
                coverage.add(Coverage.Event.MIRROR_SAW_EXPIRY);
            }
            case CREATE_TABLE -> rows.createTable(change.tableId());
            case DROP_TABLE -> {
                rows.dropTable(change.tableId());
                coverage.add(Coverage.Event.MIRROR_SAW_DROP);
            }
            default -> throw new AssertionError("the mirror does not know " + change.kind());
        }
    }
}
