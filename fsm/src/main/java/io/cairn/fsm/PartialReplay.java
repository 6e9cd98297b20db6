package io.cairn.fsm;

import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.CreateTableDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.GrantLeaseDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import io.cairn.fsm.codec.RenewLeaseDecoder;
import io.cairn.fsm.codec.RevokeLeaseDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandChanges;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.kv.UserTables;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.ReplayRules;
import io.cairn.fsm.salvage.Coverage;
import io.cairn.fsm.salvage.KeySpan;
import io.cairn.fsm.salvage.Losses;
import io.cairn.fsm.salvage.RowVisitor;
import io.cairn.fsm.salvage.StoredTrees;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.IntHashSet;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * Applies logged commands to {@link PartialRows}. The rows that decide a command's effect are copied into the overlay, and the ordinary machine
 * then applies it there. If one of them is unknown, the command is skipped, and every key that it could have changed becomes unknown too. So a key
 * that is not in a lost range always has the value that an intact store would have. Owned by the applying thread.
 */
final class PartialReplay {
    private final Tables tables;
    private final KeyValueStateMachine machine;
    private final boolean hasFeatureLevel;
    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final CommandChanges changes = new CommandChanges();
    private final List<Losses.Entries> skipped = new ArrayList<>();
    /** The tables that may not exist, or may have rows that this replay cannot derive. They stay wholly lost. */
    private final IntHashSet unknownTables = new IntHashSet();
    /** The tables that may have a unique index in force, although the table of the indexes is unknown. */
    private final IntHashSet maybeUniqueIds = new IntHashSet();
    /** The count conditions of the current batch that hold, by the offsets at which they end. */
    private final IntHashSet heldCounts = new IntHashSet();
    /** True once an entry may or may not have created or dropped a table, after which the ids of new tables are unknown. */
    private boolean areNewTablesUnknown;
    private UserTables overlay;
    private PartialRows rows;
    /** True while a read view may use the coverage of {@link #rows}, which must then be copied before a change. */
    private boolean isShared;
    private long timeMs;

    /** @param hasFeatureLevel false if it is unknown which rules the machine applies for indexes, and how it chooses table ids. */
    PartialReplay(final StoredTrees stored, final Tables tables, final KeyValueStateMachine machine, final boolean hasFeatureLevel) {
        this.tables = tables;
        this.machine = machine;
        this.hasFeatureLevel = hasFeatureLevel;
        overlay = new UserTables(tables);
        rows = new PartialRows(stored, tables.tableId(KeyValueStateMachine.DEFAULT_TABLE_NAME), new TreeMap<>(), overlay);
        if (hasFeatureLevel) {
            loadIndexHeaders();
        } else {
            loseTable(indexesId());
        }
    }

    PartialRows rows() {
        return rows;
    }

    /** Returns rows whose coverage no later command changes. */
    PartialRows share() {
        isShared = true;
        return rows;
    }

    List<Losses.Entries> skipped() {
        return List.copyOf(skipped);
    }

    /** @param isCertain false if the command may be a retry, which has no effect. */
    void apply(final LogEntry entry, final boolean isCertain, final Reply reply) {
        timeMs = entry.timestampMs();
        if (isShared) {
            rows = new PartialRows(rows.stored(), rows.defaultTreeId(), new TreeMap<>(rows.coverage()), overlay);
            rows.coverage().replaceAll((tableId, coverage) -> new Coverage(coverage));
            isShared = false;
        }
        final int templateId = reader.read(entry.buffer(), entry.offset(), entry.length(), Limits.VALUE_BYTES_CAP);
        switch (templateId) {
            case CreateTableDecoder.TEMPLATE_ID, DropTableDecoder.TEMPLATE_ID, GrantLeaseDecoder.TEMPLATE_ID ->
                changeCatalog(templateId, entry, isCertain && !mayBeRefusedDrop(templateId, entry), reply);
            case RenewLeaseDecoder.TEMPLATE_ID, RevokeLeaseDecoder.TEMPLATE_ID -> machine.apply(entry, reply);
            default -> {
                // The feature level may be among the lost rows.
                final boolean areRulesKnown = (templateId != BatchDecoder.TEMPLATE_ID || reader.batch().isAllowedIn(entry)) &&
                    (ReplayRules.appliesLongValues(entry.featureLevel()) || !reader.hasLongValue());
                if (!isCertain || !areRulesKnown || mayBeRefused(entry) || !loadInputs(templateId)) {
                    skip(entry);
                } else if (templateId == DeleteRangeDecoder.TEMPLATE_ID && reader.number() > 0 && !machine.refuses(entry)) {
                    deleteFirst(entry);
                } else {
                    execute(entry, reply);
                }
            }
        }
    }

    /** A table that may exist is kept, as an unknown one. The first grant of a lease creates a table too, and so takes an id. */
    private void changeCatalog(final int templateId, final LogEntry entry, final boolean isCertain, final Reply reply) {
        final boolean isDrop = templateId == DropTableDecoder.TEMPLATE_ID;
        final int unusedId = tables.nextTableId();
        if (isDrop && !isCertain) {
            loseTable(overlay.userTableId(KeyValueStateMachine.tableName(reader.key())));
        } else {
            machine.apply(entry, reply);
            overlay = new UserTables(tables);
            rows = rows.over(overlay);
        }
        final boolean hasCreated = tables.nextTableId() != unusedId;
        final boolean areIdRulesKnown = hasFeatureLevel || ReplayRules.derivesTableIdsFromNames(entry.featureLevel());
        final boolean isIdUnknown = hasCreated && templateId == CreateTableDecoder.TEMPLATE_ID && !areIdRulesKnown;
        if (isIdUnknown || (isDrop || hasCreated) && !isCertain) {
            areNewTablesUnknown = true;
            onSkipped(entry.index());
        }
        if (areNewTablesUnknown && hasCreated) {
            loseTable(tables.nextTableId() - 1);
        }
    }

    /** The rows of the table of the indexes decide whether it can be dropped. */
    private boolean mayBeRefusedDrop(final int templateId, final LogEntry entry) {
        final boolean mayBeGuarded = !hasFeatureLevel || ReplayRules.guardsIndexTable(entry.featureLevel());
        return templateId == DropTableDecoder.TEMPLATE_ID && mayBeGuarded && unknownTables.contains(indexesId()) &&
            IndexKeys.TABLE_NAME.equals(KeyValueStateMachine.tableName(reader.key()));
    }

    /** Returns true if a command sets a key of a table that may refuse it. A batch with the marker depends on the unknown indexes anyway. */
    private boolean mayBeRefused(final LogEntry entry) {
        if (maybeUniqueIds.isEmpty() || hasFeatureLevel && !ReplayRules.refusesUncheckedPuts(entry.featureLevel())) {
            return false;
        }
        changes.wrap(entry.buffer(), entry.offset(), entry.length());
        while (changes.next()) {
            final boolean isDelete = changes.kind() == CommandChanges.Kind.DELETE || changes.kind() == CommandChanges.Kind.DELETE_RANGE;
            if (!isDelete && maybeUniqueIds.contains(changes.tableId())) {
                return true;
            }
        }
        return false;
    }

    /** Returns false if the command's effect depends on something unknown. */
    private boolean loadInputs(final int templateId) {
        return switch (templateId) {
            case BatchDecoder.TEMPLATE_ID -> loadConditions(reader.batch()) && loadOperands(reader.batch());
            case PutDecoder.TEMPLATE_ID, DeleteDecoder.TEMPLATE_ID, DeleteRangeDecoder.TEMPLATE_ID -> isKnown(reader.tableId());
            case IncrementDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID, PutIfAbsentDecoder.TEMPLATE_ID ->
                load(reader.tableId(), KeySpan.of(reader.key().toArray()), 1);
            default -> true;
        };
    }

    private boolean loadConditions(final BatchReader batch) {
        boolean areKnown = !batch.hasLeaseConditions();
        heldCounts.clear();
        machine.checkCountsWith(condition -> heldCounts.contains(condition.position()));
        batch.firstCondition();
        for (int i = 0; i < batch.conditions() && areKnown; i++) {
            batch.nextCondition();
            final byte[] key = batch.key().toArray();
            if (batch.kind() == BatchReader.COUNT) {
                areKnown = checkCount(batch, KeySpan.between(key, batch.value().toArray()));
            } else if (batch.isRangeDigest()) {
                areKnown = load(batch.tableId(), KeySpan.between(key, batch.value().toArray()), batch.digest().range().rows() + 1L);
            } else {
                areKnown = load(batch.tableId(), KeySpan.of(key), 1);
            }
        }
        return areKnown;
    }

    /** Decides a count condition without copying its rows, which may exceed the memory. Returns false if they are unknown. */
    private boolean checkCount(final BatchReader condition, final KeySpan range) {
        if (overlay.tree(condition.tableId()) == null) {
            return isKnown(condition.tableId());
        }
        final PartialRows.Count found = new PartialRows.Count(condition.number());
        rows.visit(condition.tableId(), range, false, timeMs, found);
        if (found.rows == condition.number()) {
            heldCounts.add(condition.position());
        }
        return !found.isLost && isKnown(condition.tableId());
    }

    private boolean loadOperands(final BatchReader batch) {
        boolean areKnown = true;
        batch.firstOperation();
        for (int i = 0; i < batch.operations() && areKnown; i++) {
            batch.nextOperation();
            final boolean isLeased = batch.isPutUntil() && LeaseRules.isId(batch.number());
            areKnown = batch.kind() == BatchReader.INCREMENT ? load(batch.tableId(), KeySpan.of(batch.key().toArray()), 1) :
                isKnown(batch.tableId()) && !isLeased;
        }
        return areKnown;
    }

    /** Copies the first rows of a range into the overlay. Returns false if they are unknown. */
    private boolean load(final int tableId, final KeySpan range, final long rowsMax) {
        if (overlay.tree(tableId) == null) {
            return isKnown(tableId);
        }
        final PartialRows.Prefix found = rows.first(tableId, range, rowsMax, timeMs);
        found.copyTo(overlay.tree(tableId));
        return found.lost == null && isKnown(tableId);
    }

    private boolean isKnown(final int tableId) {
        return overlay.tree(tableId) == null ? !areNewTablesUnknown : !unknownTables.contains(tableId);
    }

    /** A row that is deleted, or will be evicted from the overlay, must not uncover the snapshot's. */
    private void execute(final LogEntry entry, final Reply reply) {
        machine.apply(entry, reply);
        changes.wrap(entry.buffer(), entry.offset(), entry.length());
        // A delete does not find a row that only the snapshot has.
        final boolean tookEffect = reply.status() == ApplyStatus.OK || reply.status() == ApplyStatus.NOT_FOUND;
        while (tookEffect && changes.next()) {
            final boolean isLasting = changes.kind() == CommandChanges.Kind.PUT && changes.number() == 0;
            if (!isLasting && changes.kind() != CommandChanges.Kind.INCREMENT) {
                coverage(changes.tableId()).set(changedKeys(), Coverage.Kind.DELETED);
            }
        }
    }

    private KeySpan changedKeys() {
        final byte[] key = changes.key().toArray();
        return changes.kind() == CommandChanges.Kind.DELETE_RANGE ? KeySpan.between(key, changes.value().toArray()) : KeySpan.of(key);
    }

    private void skip(final LogEntry entry) {
        changes.wrap(entry.buffer(), entry.offset(), entry.length());
        while (changes.next()) {
            if (changes.key().length() == IndexKeys.RECORD_BYTES && enforcesUniqueness(changes.value().toArray())) {
                maybeUniqueIds.add(ByteBuffer.wrap(changes.key().toArray()).getInt());
            }
            replace(changes.tableId(), changedKeys(), Coverage.Kind.LOST);
            final boolean isInIndexes = changes.tableId() == indexesId() && changes.key().length() >= IndexKeys.RECORD_BYTES;
            replaceCertificate(isInIndexes ? ByteBuffer.wrap(changes.key().toArray()).getInt() : changes.tableId(), Coverage.Kind.LOST);
            if (machine.mayNote(changes.tableId())) {
                final byte[] note = IndexKeys.note(IndexKeys.header(changes.tableId(), 0), changes.key().toArray());
                replace(indexesId(), KeySpan.of(note), Coverage.Kind.LOST);
            }
        }
        onSkipped(entry.index());
    }

    /** Applies a range delete with a limit. It ends no later than it would if the lost ranges were empty. */
    private void deleteFirst(final LogEntry entry) {
        if (overlay.tree(reader.tableId()) == null) {
            return;
        }
        final Reach reach = new Reach(KeySpan.between(reader.key().toArray(), reader.second().toArray()), reader.number());
        rows.visit(reader.tableId(), reach.keys, false, timeMs, reach);
        replace(reader.tableId(), reach.keys, Coverage.Kind.DELETED);
        if (ReplayRules.guardsIndexCertificates(entry.featureLevel())) {
            replaceCertificate(reader.tableId(), Coverage.Kind.DELETED);
        }
        if (reach.firstLost != null) {
            replace(reader.tableId(), reach.keys.startingAt(reach.firstLost), Coverage.Kind.LOST);
            onSkipped(entry.index());
        }
        if (reader.tableId() == indexesId()) {
            // The machine has cached which tables get notes.
            machine.restore(SnapshotSource.EMPTY);
        }
    }

    private void onSkipped(final long index) {
        final boolean continuesRun = !skipped.isEmpty() && skipped.get(skipped.size() - 1).last() == index - 1;
        skipped.add(new Losses.Entries(continuesRun ? skipped.remove(skipped.size() - 1).first() : index, index));
        loadIndexHeaders();
    }

    /** The machine reads these rows to decide which writes leave a note, and which it refuses. */
    private void loadIndexHeaders() {
        final int indexesId = indexesId();
        if (indexesId >= 0 && !indexableIds().stream().allMatch(
            id -> load(indexesId, KeySpan.of(IndexKeys.record(id)), 1) && load(indexesId, KeySpan.of(IndexKeys.header(id, 0)), 1))) {
            loseTable(indexesId);
        } else if (indexesId >= 0) {
            indexableIds().forEachInt(this::moveCertificateToOverlay);
        }
    }

    /** The machine deletes it there, which must not uncover the snapshot's. */
    private void moveCertificateToOverlay(final int tableId) {
        final KeySpan key = KeySpan.of(IndexKeys.certificate(tableId));
        if (load(indexesId(), key, 1)) {
            coverage(indexesId()).set(key, Coverage.Kind.DELETED);
        }
    }

    private void replaceCertificate(final int tableId, final Coverage.Kind kind) {
        final KeySpan key = KeySpan.of(IndexKeys.certificate(tableId));
        if (indexesId() >= 0 && !rows.first(indexesId(), key, 1, timeMs).keys.isEmpty()) {
            replace(indexesId(), key, kind);
        }
    }

    private IntArrayList indexableIds() {
        final IntArrayList ids = new IntArrayList();
        ids.addInt(KeyValueCommands.DEFAULT_TABLE);
        overlay.forEachNamed((tableId, name, size) -> ids.addInt(tableId));
        ids.removeInt(indexesId());
        return ids;
    }

    private int indexesId() {
        return overlay.userTableId(IndexKeys.TABLE_NAME);
    }

    private void loseTable(final int tableId) {
        replaceCertificate(tableId, Coverage.Kind.LOST);
        if (unknownTables.add(tableId) && tableId >= 0 && tableId == indexesId()) {
            indexableIds().stream().filter(this::mayBeUnique).forEach(maybeUniqueIds::add);
        }
        replace(tableId, KeySpan.ALL, Coverage.Kind.LOST);
    }

    private boolean mayBeUnique(final int tableId) {
        final PartialRows.Prefix record = rows.first(indexesId(), KeySpan.of(IndexKeys.record(tableId)), 1, timeMs);
        return record.lost != null || record.values.stream().anyMatch(PartialReplay::enforcesUniqueness);
    }

    private static boolean enforcesUniqueness(final byte[] record) {
        return IndexKeys.enforcesUniqueness(new String(record, US_ASCII));
    }

    private void replace(final int tableId, final KeySpan keys, final Coverage.Kind kind) {
        final BTree tree = overlay.tree(tableId);
        if (tree != null && !keys.isEmpty()) {
            final UnsafeBuffer to = keys.to() == null ? null : new UnsafeBuffer(keys.to());
            tree.removeRange(new UnsafeBuffer(keys.from()), 0, keys.from().length, to, 0, to == null ? 0 : to.capacity(), Long.MAX_VALUE);
            coverage(tableId).set(keys, kind);
        }
    }

    private Coverage coverage(final int tableId) {
        return rows.coverage().computeIfAbsent(tableId, id -> new Coverage());
    }

    /** Narrows a range to its first known rows. */
    private static final class Reach implements RowVisitor {
        private KeySpan keys;
        private long rowsLeft;
        private byte[] firstLost;

        Reach(final KeySpan keys, final long rowsMax) {
            this.keys = keys;
            rowsLeft = rowsMax;
        }

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            if (--rowsLeft == 0) {
                keys = keys.before(RangeBounds.successor(key));
            }
            return rowsLeft > 0;
        }

        @Override
        public boolean onLost(final KeySpan lost) {
            firstLost = firstLost == null ? lost.from() : firstLost;
            return true;
        }
    }
}
