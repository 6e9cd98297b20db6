package io.cairn.fsm;

import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.census.BatchSummary;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.CreateTableDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.GrantLeaseDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import io.cairn.fsm.codec.RenewLeaseDecoder;
import io.cairn.fsm.codec.RevokeLeaseDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.kv.BatchLocator;
import io.cairn.fsm.kv.BatchOperations;
import io.cairn.fsm.kv.Conditions;
import io.cairn.fsm.kv.ExpiryIndex;
import io.cairn.fsm.kv.IndexNotes;
import io.cairn.fsm.kv.KeyValueAdmission;
import io.cairn.fsm.kv.KeyValueOperations;
import io.cairn.fsm.kv.LeaseTable;
import io.cairn.fsm.kv.UserTables;
import io.cairn.fsm.kv.WriteBuffer;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.LookupBatch;
import org.agrona.DirectBuffer;

import java.util.function.Predicate;

/**
 * The built-in state machine: an ordered key-value map that executes the commands and queries of {@code kv-command.xml} on
 * {@link io.cairn.fsm.page.Tables}. Its only clock is the timestamp of the entry being applied. Each entry first evicts a bounded number of expired
 * keys and then takes effect.
 *
 * <p>Owned by the Applier thread. The admission methods, such as {@link #validate} and {@link #pagesBound}, run on the Sequencer and access nothing
 * that the Applier modifies, except through {@link #mayNote}.
 */
public final class KeyValueStateMachine implements StateMachine {
    /** The name of the default table, which always exists. */
    public static final String DEFAULT_TABLE_NAME = UserTables.DEFAULT_TABLE_NAME;
    /** The name of the reserved table that indexes keys by expiry time. */
    public static final String EXPIRIES_TABLE_NAME = UserTables.EXPIRIES_TABLE_NAME;

    /** A state up to this size fits in a core's CPU caches, so prefetching would cost more than it saves. */
    private static final long CPU_CACHE_BYTES = 2 << 20;
    /**
     * If fewer commands than this are prefetched together, their puts still go to the write buffer, so that their leaves can be read from disk in the
     * meantime.
     */
    private static final int OVERLAPPING_COMMANDS_MIN = 3;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final Conditions conditions = new Conditions();
    private StateMachineContext context;
    private UserTables tables;
    private ExpiryIndex expiries;
    private LeaseTable leases;
    /** Replaced only by {@link #restore}, before other threads use this machine. */
    private IndexNotes notes;
    private KeyValueOperations operations;
    private BatchOperations batches;
    private KeyValueQueries queries;
    private KeyValueAdmission admission;
    private LookupBatch lookups;
    /** The write buffer, or null if buffering is not enabled. It holds puts only while no key has an expiry time. */
    private WriteBuffer buffer;
    /** The number of commands that have been prefetched but not applied yet. They bypass the write buffer, which would gain nothing for them. */
    private int prefetchedCount;
    private int announcedCount;

    @Override
    public void open(final StateMachineContext context) {
        if (this.context != null) {
            throw new IllegalStateException("a machine is opened once");
        }
        this.context = context;
        admission = new KeyValueAdmission(context.valueBytesMax(), context.tables().arena(), this::mayNote);
        bindToTables();
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        expire(entry);
        notes.refresh();
        final int templateId = reader.readLogged(entry.buffer(), entry.offset(), entry.length(), entry.featureLevel());
        final boolean isPrefetched = prefetchedCount > 0;
        prefetchedCount -= isPrefetched ? 1 : 0;
        final int refusal = notes.refusal(templateId, reader, entry);
        if (refusal != ApplyStatus.OK) {
            reply.only(refusal);
            return;
        }
        if (!isPrefetched && templateId == PutDecoder.TEMPLATE_ID && tryBuffer()) {
            return;
        }
        flush();
        switch (templateId) {
            case PutDecoder.TEMPLATE_ID -> {
                // No method of its own: a put must reach the tree within sixteen frames of its caller.
                final BTree tree = tables.tree(reader.tableId());
                if (tree == null) {
                    reply.only(ApplyStatus.UNKNOWN_TABLE);
                } else {
                    operations.put(tree, reader.key(), reader.value(), reader.number(), entry, 0);
                    notes.onSet(reader.tableId(), reader.key(), entry);
                }
            }
            case DeleteDecoder.TEMPLATE_ID, IncrementDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID, PutIfAbsentDecoder.TEMPLATE_ID,
                DeleteRangeDecoder.TEMPLATE_ID -> applyToTable(templateId, entry, reply);
            case BatchDecoder.TEMPLATE_ID -> {
                batches.apply(reader.batch(), entry, reply);
                if (reply.status() == ApplyStatus.OK) {
                    notes.onBatch(reader.batch(), entry);
                }
            }
            case CreateTableDecoder.TEMPLATE_ID -> createTable(entry, reply);
            case DropTableDecoder.TEMPLATE_ID -> dropTable(entry, reply);
            case GrantLeaseDecoder.TEMPLATE_ID -> leases.grant(reader.lease().leaseId(), reader.lease().number(), entry, reply);
            case RenewLeaseDecoder.TEMPLATE_ID -> leases.renew(reader.lease().leaseId(), entry, reply);
            case RevokeLeaseDecoder.TEMPLATE_ID -> leases.revoke(reader.lease().leaseId(), entry, reply);
            default -> reply.only(ApplyStatus.BAD_COMMAND);
        }
        notes.refresh();
    }

    /**
     * Sets what the applying thread runs between the rows of a batch or a range. It may call only this machine's admission methods.
     *
     * @hidden
     */
    public void betweenRows(final Runnable action) {
        reader.batch().betweenRows(action);
    }

    @Override
    public boolean isLookingAhead() {
        return (long)context.tables().arena().livePages() * context.tables().arena().pageSize() > CPU_CACHE_BYTES;
    }

    @Override
    public void expect(final DirectBuffer command, final int offset, final int length) {
        announcedCount++;
        if (lookups.isFull()) {
            return;
        }
        switch (reader.read(command, offset, length, Limits.VALUE_BYTES_CAP)) {
            case PutDecoder.TEMPLATE_ID, DeleteDecoder.TEMPLATE_ID, IncrementDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID,
                PutIfAbsentDecoder.TEMPLATE_ID:
                expect(reader.tableId(), reader.key());
                break;
            case BatchDecoder.TEMPLATE_ID:
                final BatchReader batch = reader.batch();
                batch.firstOperation();
                for (int i = 0; i < batch.operations() && !lookups.isFull(); i++) {
                    batch.nextOperation();
                    if (batch.kind() != BatchReader.DELETE_RANGE) {
                        expect(batch.tableId(), batch.key());
                    }
                }
                break;
            default:
                break;
        }
    }

    @Override
    public void prepare() {
        prefetchedCount = announcedCount < OVERLAPPING_COMMANDS_MIN ? 0 : announcedCount;
        announcedCount = 0;
        lookups.load();
    }

    /**
     * Announces an upcoming query for prefetching, as {@link #expect(DirectBuffer, int, int)} does for a command. The query need not have been
     * validated.
     */
    public void expectQuery(final DirectBuffer query, final int offset, final int length) {
        if (!lookups.isFull() && reader.read(query, offset, length, Limits.VALUE_BYTES_CAP) == GetDecoder.TEMPLATE_ID) {
            expect(reader.tableId(), reader.key());
        }
    }

    @Override
    public void tick(final LogEntry entry) {
        expire(entry);
        expiries.sweep().tick(tables);
    }

    /** Leases go first, because their keys stay visible until they are evicted. Both kinds of keys share the limit of one entry. */
    private void expire(final LogEntry entry) {
        expiries.sweep().onEntry(entry);
        final int removed = leases.count() == 0 ? 0 : leases.onEntry(entry);
        if (expiries.isDue(entry.timestampMs())) {
            expiries.evict(entry, tables, Limits.EXPIRIES_PER_ENTRY_MAX - removed);
        }
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        flush();
        queries.query(request, offset, length, logTimeMs, reply);
    }

    @Override
    public boolean hasTimers() {
        return !expiries.isEmpty() || leases.count() > 0;
    }

    @Override
    public long nextTimerMs() {
        return expiries.sweep().isDue() ? 0 : Math.min(expiries.nextMs(), leases.nextTimerMs());
    }

    @Override
    public int ticksDue(final long logTimeMs, final int limit) {
        final int perEntry = Limits.EXPIRIES_PER_ENTRY_MAX;
        final long rows = expiries.sweep().isDue() ? Math.min(expiries.size(), limit * perEntry) : expiries.countDue(logTimeMs, limit * perEntry);
        final int ended = leases.countEnded(limit * perEntry - (int)rows);
        return (int)((rows + ended + perEntry - 1) / perEntry);
    }

    @Override
    public int ticksBound(final DirectBuffer command, final int offset, final int length) {
        return admission.ticksBound(command, offset, length);
    }

    @Override
    public int featureLevel(final DirectBuffer command, final int offset, final int length) {
        return admission.featureLevel(command, offset, length);
    }

    /**
     * Allows two pages per expiring key, since an eviction copies one table leaf and one expiry index leaf, and as many per lease. The bound is
     * capped at the number of live pages, because a page is copied at most once per epoch.
     */
    @Override
    public long timerPagesBound() {
        return Math.min(2 * (expiries.size() + leases.count()), context.tables().arena().livePages());
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }

    @Override
    public void restore(final SnapshotSource source) {
        bindToTables();
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return admission.validate(command, offset, length);
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return admission.pagesBound(command, offset, length);
    }

    @Override
    public int pagesGrowth(final DirectBuffer command, final int offset, final int length) {
        return admission.pagesGrowth(command, offset, length);
    }

    /**
     * Answers all admission methods for a batch in one pass. Returns null for any other command. The result is valid until one of them is called.
     *
     * @hidden
     */
    public BatchSummary summarizeBatch(final DirectBuffer command, final int offset, final int length) {
        return admission.summarize(command, offset, length);
    }

    /**
     * Finds the pages that a batch would reach, by reading them. Returns null for any other command. Applier thread only, between entries and with
     * no buffered puts.
     *
     * @hidden
     */
    public BatchFootprint locateBatch(final DirectBuffer command, final int offset, final int length, final long timestampMs) {
        final boolean isBatch = reader.read(command, offset, length, Limits.VALUE_BYTES_CAP) == BatchDecoder.TEMPLATE_ID;
        return isBatch ? new BatchLocator(context.tables(), tables, notes).locate(reader.batch(), timestampMs) : null;
    }

    @Override
    public void close() {
        // The engine owns the tables. These hold buffers for the longest keys, and an application may keep referring to a closed engine.
        expiries = null;
        leases = null;
        operations = null;
        batches = null;
        lookups = null;
        queries = null;
    }

    /**
     * Returns the number of leases, including ended ones whose keys are still being removed. Applier thread only.
     *
     * @hidden
     */
    public long leaseCount() {
        return leases.count();
    }

    /**
     * Returns true if a put into a table may also write a note for its secondary indexes. Any thread may call this.
     *
     * @hidden
     */
    public boolean mayNote(final int tableId) {
        return notes.mayNote(tableId);
    }

    /**
     * Returns true if {@link #mayNote} holds for some table. Any thread may call this.
     *
     * @hidden
     */
    public boolean mayNoteAny() {
        return notes.mayNoteAny();
    }

    /** Decodes a table name that has already been validated as ASCII. */
    static String tableName(final Bytes name) {
        return name.buffer().getStringWithoutLengthAscii(name.offset(), name.length());
    }

    /** Lasts until the next restore. */
    void checkCountsWith(final Predicate<BatchReader> check) {
        batches.checkCountsWith(check);
    }

    /** Returns true if {@link #apply} would refuse an entry's command for the sake of an index. */
    boolean refuses(final LogEntry entry) {
        notes.refresh();
        final int templateId = reader.readLogged(entry.buffer(), entry.offset(), entry.length(), entry.featureLevel());
        return notes.refusal(templateId, reader, entry) != ApplyStatus.OK;
    }

    void bufferPuts(final WriteBuffer value) {
        buffer = value;
    }

    private boolean tryBuffer() {
        if (buffer == null || reader.number() != 0) {
            return false;
        }
        buffer.suspend(!expiries.isEmpty());
        final BTree tree = tables.tree(reader.tableId());
        if (tree == null || notes.watches(reader.tableId()) || !buffer.accepts(reader.key(), reader.value())) {
            return false;
        }
        buffer.append(reader.tableId(), tree, reader.key(), reader.value());
        return true;
    }

    private void flush() {
        if (buffer != null && buffer.count() > 0) {
            buffer.flush();
        }
    }

    private void bindToTables() {
        tables = new UserTables(context.tables());
        expiries = new ExpiryIndex(context.tables(), reader.batch()::onProgress);
        leases = new LeaseTable(context.tables(), tables, expiries);
        notes = new IndexNotes(tables);
        operations = new KeyValueOperations(context.tables().arena(), tables, expiries, reader.batch()::onProgress);
        lookups = new LookupBatch(context.tables().arena());
        batches = new BatchOperations(tables, operations, leases, lookups, context.tables().arena().memory(), reader.batch()::onProgress);
        queries = new KeyValueQueries(tables, context.tables().arena());
        queries.betweenRows(reader.batch()::onProgress);
    }

    private void expect(final int tableId, final Bytes key) {
        final BTree tree = tables.tree(tableId);
        if (tree != null) {
            lookups.add(tree, key.buffer(), key.offset(), key.length());
        }
    }

    private void applyToTable(final int templateId, final LogEntry entry, final Reply reply) {
        final BTree tree = tables.tree(reader.tableId());
        if (tree == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        switch (templateId) {
            case DeleteDecoder.TEMPLATE_ID -> {
                if (!operations.delete(tree, reader.key(), entry)) {
                    reply.only(ApplyStatus.NOT_FOUND);
                }
                notes.onDeleted(reader.tableId(), reader.key(), entry);
            }
            case IncrementDecoder.TEMPLATE_ID -> {
                operations.increment(tree, reader.key(), reader.number(), entry, reply);
                if (reply.status() == ApplyStatus.OK) {
                    notes.onSet(reader.tableId(), reader.key(), entry);
                }
            }
            case CompareAndSetDecoder.TEMPLATE_ID ->
                putIf(conditions.isEqual(tables.readTable(reader.tableId()), reader.key(), reader.second(), entry.timestampMs()), tree, entry, reply);
            case PutIfAbsentDecoder.TEMPLATE_ID -> putIf(!operations.isPresent(tree, reader.key(), entry.timestampMs()), tree, entry, reply);
            default -> deleteRange(tree, entry, reply);
        }
    }

    private void putIf(final boolean isMatched, final BTree tree, final LogEntry entry, final Reply reply) {
        if (isMatched) {
            operations.put(tree, reader.key(), reader.value(), reader.number(), entry, 0);
            notes.onSet(reader.tableId(), reader.key(), entry);
        } else {
            reply.only(ApplyStatus.NOT_MATCHED);
        }
    }

    private void deleteRange(final BTree tree, final LogEntry entry, final Reply reply) {
        final long removed = operations.deleteRange(
            tree, tables.readTable(reader.tableId()).cursor(), reader.key(), reader.second(), reader.number(), entry.timestampMs());
        notes.onRangeDeleted(reader.tableId(), reader.key(), reader.second(), entry);
        if (reader.number() > 0) {
            final Bytes end = operations.removeHasMore() ? operations.stopKey() : reader.second();
            entry.details().add(ChangeDetails.RANGE_END, reader.tableId(), end.buffer(), end.offset(), end.length());
        }
        reply.appendLong(removed);
        reply.appendByte(operations.removeHasMore() ? 1 : 0);
    }

    private void createTable(final LogEntry entry, final Reply reply) {
        final String name = tableName(reader.key());
        final int existing = tables.userTableId(name);
        if (existing >= 0) {
            reply.only(ApplyStatus.TABLE_EXISTS);
            reply.appendInt(existing);
        } else if (!tables.mayCreateTable()) {
            reply.only(ApplyStatus.TABLES_FULL);
        } else {
            final int tableId = tables.create(name, entry);
            notes.onTableCreated(tableId);
            entry.details().addTable(tableId);
            reply.appendInt(tableId);
        }
    }

    private void dropTable(final LogEntry entry, final Reply reply) {
        final String name = tableName(reader.key());
        final int existing = tables.userTableId(name);
        if (existing == KeyValueCommands.DEFAULT_TABLE) {
            reply.only(ApplyStatus.TABLE_NAME_INVALID);
        } else if (existing < 0) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else {
            expiries.sweep().onKeysDeleted(tables.tree(existing).size());
            tables.drop(name);
            notes.onTableDropped(existing, entry);
            entry.details().addTable(existing);
        }
    }
}
