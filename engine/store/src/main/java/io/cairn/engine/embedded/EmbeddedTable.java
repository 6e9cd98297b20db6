package io.cairn.engine.embedded;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.client.typed.QueryRefusals;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.client.typed.StreamSource;
import io.cairn.engine.client.typed.TypedTables;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.CallWindow;
import io.cairn.engine.embedded.call.KeyCall;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.embedded.pinned.RangeQueries;
import io.cairn.engine.embedded.pinned.RowReplies;
import io.cairn.engine.table.StoredTables;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/** One table of a store: encodes its requests and decodes their replies. Thread-safe. */
sealed class EmbeddedTable implements KeyValueTable, TypedTables.Source, OneVersion.Source, StreamSource permits EmbeddedKeyValueStore {
    private static final int KEY = 0;
    private static final int VALUE = 1;
    private static final int EXPECTED = 2;
    private static final int AFTER = 3;
    private static final byte[] ANY_KEY = {0};
    private static final byte[] ANY_NAME = {'x'};
    private static final UnsafeBuffer NO_ROOM = new UnsafeBuffer(new byte[0]);

    final TableAdapter adapter;
    final StoreCalls calls;

    private final KeyValueStore store;
    private final StoreGroup group;
    private final String name;
    private final int id;
    /** The rows of the indexes describe all other tables, so every write concerns their readers. */
    private final boolean holdsIndexes;
    final boolean isBlocking;
    /** The blocking view of this table, whose methods return futures that are already complete. */
    final EmbeddedTable blockingView;

    /** @param store null if this object is the store. */
    EmbeddedTable(final KeyValueStore store, final StoreGroup group, final StoreCalls calls, final String name, final int id) {
        this.store = store == null ? (KeyValueStore)this : store;
        this.group = group;
        this.calls = calls;
        this.name = name;
        this.id = id;
        holdsIndexes = KeyValueStore.INDEXES_TABLE.equals(name);
        isBlocking = false;
        adapter = new TableAdapter(this);
        blockingView = new EmbeddedTable(this);
    }

    private EmbeddedTable(final EmbeddedTable table) {
        store = table.store;
        group = table.group;
        calls = table.calls;
        name = table.name;
        id = table.id;
        holdsIndexes = table.holdsIndexes;
        isBlocking = true;
        adapter = table.adapter;
        blockingView = this;
    }

    private <T> CompletableFuture<T> command(final byte[] key, final Call.Command command, final Call.Decoder<T> decoder) {
        return calls.command(isBlocking ? null : calls.pending.marksOfKey(id, key), command, decoder);
    }

    private void preload(final byte[] key) {
        preload(key, LiveReader.NO_PLAIN_PUT);
    }

    /** Loads a key's pages into the cache before a blocking write. Asynchronous callers skip this, because it may wait for the disk. */
    private void preload(final byte[] key, final int plainLength) {
        if (isBlocking) {
            calls.preload(id, key, key.length, plainLength);
        }
    }

    /** Sends a query that may read any key of this table. */
    private <T> CompletableFuture<T> query(final Call.Request request, final Call.Decoder<T> decoder) {
        return query(isPending(), request, decoder);
    }

    /** @param followsWrites true if an asynchronous write of this store may change the result. */
    <T> CompletableFuture<T> query(final boolean followsWrites, final Call.Request request, final Call.Decoder<T> decoder) {
        return calls.query(isBlocking, followsWrites, request, decoder);
    }

    /** Sends a query for the rows of these keys. */
    <T> CompletableFuture<T> queryRows(final List<byte[]> keys, final Call.Decoder<T> decoder) {
        return calls.query(isBlocking, isPending(keys), rowsRequest(keys), decoder);
    }

    Call.Request rowsRequest(final List<byte[]> keys) {
        return out -> out.client().getMany(id, keys);
    }

    /** Sends a query for a caller that blocks, but does not wait for the reply. */
    <T> CompletableFuture<T> queryAhead(final Call.Request request, final Call.Decoder<T> decoder) {
        return calls.waitingForRoom().query(false, isPending(), request, decoder);
    }

    /** Runs a read that blocks, so that it holds up neither a callback thread nor a caller with a timeout. Invoker mode has only one thread. */
    <T> CompletableFuture<T> runLongRead(final Supplier<T> read) {
        final Supplier<CompletableFuture<T>> onThisThread = () -> CompletableFuture.completedFuture(read.get());
        return group.isInvoker ? onThisThread.get() :
            calls.readBeside(isBlocking, CompletableFuture.completedFuture(new StoreCalls.FirstReply<>(0, null)), index -> read.get(), onThisThread);
    }

    /** Returns true if an asynchronous write of this store may still change this table. The methods below ask the same about keys. */
    boolean isPending() {
        return holdsIndexes ? calls.pending.mayChangeAnything() : calls.pending.mayChangeTable(id);
    }

    private boolean isPending(final byte[] key) {
        return isPending(key, key.length);
    }

    boolean isPending(final byte[] key, final int keyLength) {
        return holdsIndexes ? isPending() : calls.pending.mayChangeKey(id, key, keyLength);
    }

    private boolean isPending(final List<byte[]> keys) {
        return holdsIndexes ? isPending() : calls.pending.mayChangeKeys(id, keys);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public int id() {
        return id;
    }

    @Override
    public TypedTables typedTables() {
        return StoredTables.INSTANCE;
    }

    @Override
    public KeyValueStore store() {
        return store;
    }

    @Override
    public long put(final byte[] key, final byte[] value) {
        blockingView.preparePut(key, value, TimeToLive.NONE);
        try (KeyCall call = calls.beginWrite()) {
            return calls.writer.write(call.put(id, key, value, NO_EXPIRY));
        }
    }

    @Override
    public long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        final long ttlMs = blockingView.preparePut(key, value, timeToLive);
        try (KeyCall call = calls.beginWrite()) {
            return calls.writer.write(call.put(id, key, value, ttlMs));
        }
    }

    @Override
    public long put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength,
        final Duration timeToLive) {
        return BufferCalls.put(this, key, keyOffset, keyLength, value, valueOffset, valueLength, TimeToLive.ms(timeToLive));
    }

    @Override
    public boolean deleteKey(final DirectBuffer key, final int keyOffset, final int keyLength) {
        return BufferCalls.delete(this, key, keyOffset, keyLength);
    }

    @Override
    public int getInto(
        final DirectBuffer key, final int keyOffset, final int keyLength, final MutableDirectBuffer value, final int valueOffset,
        final int valueCapacity) {
        return BufferCalls.get(this, key, keyOffset, keyLength, value, valueOffset, valueCapacity);
    }

    /** Checks the arguments of a put and loads its leaf. Returns its time to live in milliseconds. */
    private long preparePut(final byte[] key, final byte[] value, final Duration timeToLive) {
        requireKeyAndValue(key, value);
        final long ttlMs = TimeToLive.ms(timeToLive);
        preload(key, ttlMs == NO_EXPIRY ? value.length : LiveReader.NO_PLAIN_PUT);
        return ttlMs;
    }

    @Override
    public CompletableFuture<Long> putAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        final long ttlMs = preparePut(key, value, timeToLive);
        return command(key, to -> to.put(id, key, value, ttlMs), (status, index, answer) -> index);
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsentAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        requireKeyAndValue(key, value);
        final long ttlMs = TimeToLive.ms(timeToLive);
        preload(key);
        return command(key, to -> to.putIfAbsent(id, key, value, ttlMs), (status, index, answer) -> status == ApplyStatus.OK);
    }

    /** Returns the reader for a linearizable read on this thread, or null if the read must go through the pipeline. */
    private LiveReader localReads(final boolean followsWrites) {
        final LiveReader reads = followsWrites ? null : calls.localReads();
        if (reads != null && reads.needsReadIndex()) {
            if (!isBlocking) {
                return null;
            }
            awaitReadIndex(false);
        }
        return reads;
    }

    /** Like {@link #localReads}, for a caller that blocks. */
    LiveReader blockingReader(final boolean followsWrites) {
        return blockingView.localReads(followsWrites);
    }

    /**
     * Waits for a read index by sending a dummy get, which is answered only once the state is up to date. Raft confirms all waiting queries in one
     * round.
     */
    long awaitReadIndex(final boolean followsWrites) {
        try (KeyCall call = calls.takeKeyCall()) {
            return calls.runGet(call.get(id, ANY_KEY, ANY_KEY.length), followsWrites).index();
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.DAMAGED) {
                throw ex;
            }
            // The dummy key is on a lost page, but the list of tables needs no rows.
            return await(calls.query(true, followsWrites, out -> out.requests().listTables(), (status, index, answer) -> index));
        }
    }

    @Override
    public byte[] get(final byte[] key) {
        final byte[] value = blockingView.getLocally(key);
        return value != LiveReader.DECLINED ? value : await(blockingView.queryValue(key));
    }

    @Override
    public boolean containsKey(final byte[] key) {
        if (!LiveReader.isValid(Objects.requireNonNull(key, "key").length) || !calls.canReadBeside(true)) {
            return get(key) != null;
        }
        final LiveReader reads = blockingReader(isPending(key));
        final int length = reads == null ? OptimisticTree.CONFLICT : reads.copy(id, key, key.length, NO_ROOM, 0, 0);
        if (length != OptimisticTree.CONFLICT) {
            return length != OptimisticTree.ABSENT;
        }
        final Call.Request request = pageRequest(RangeQueries.only(key), false);
        return readKeys(() -> await(calls.query(true, isPending(key), request, (status, index, answer) -> !RowReplies.page(answer).rows().isEmpty())),
            () -> get(key) != null);
    }

    @Override
    public CompletableFuture<byte[]> getAsync(final byte[] key) {
        final byte[] value = getLocally(key);
        return value != LiveReader.DECLINED ? calls.result(isBlocking, value) : queryValue(key);
    }

    private byte[] getLocally(final byte[] key) {
        Objects.requireNonNull(key, "key");
        final LiveReader reads = localReads(isPending(key));
        return reads == null ? LiveReader.DECLINED : reads.get(id, key);
    }

    /** Reads the live state on this thread, and records the version in the span. Returns null if the read must go through the pipeline. */
    private <T> T readLocally(final ReadSpan span, final boolean followsWrites, final Function<LiveReader, T> read) {
        final LiveReader reads = localReads(followsWrites);
        final LiveState state = reads == null ? null : reads.state();
        if (state == null) {
            return null;
        }
        final long index = state.index();
        final long timeMs = state.logTimeMs();
        final T result = read.apply(reads);
        if (result != null) {
            span.add(state == reads.state() && state.index() == index && state.logTimeMs() == timeMs ? index : ReadSpan.UNKNOWN, timeMs);
        }
        return result;
    }

    private CompletableFuture<byte[]> queryValue(final byte[] key) {
        return get(key, isPending(key), (status, index, answer) -> status == ApplyStatus.NOT_FOUND ? null : answer.value(new Bytes()).toArray());
    }

    @Override
    public CompletableFuture<Row> getRowAsync(final byte[] key) {
        return getRow(Objects.requireNonNull(key, "key").clone(), new ReadSpan());
    }

    private CompletableFuture<Row> getRow(final byte[] key, final ReadSpan span) {
        final Row row = readRowLocally(key, span);
        return row == null ? queryRow(key, span) : calls.result(isBlocking, row == LiveReader.NO_ROW ? null : row);
    }

    private Row readRowLocally(final byte[] key, final ReadSpan span) {
        return readLocally(span, isPending(key), reads -> reads.row(id, key));
    }

    private CompletableFuture<Row> queryRow(final byte[] key, final ReadSpan span) {
        return get(key, isPending(key), (status, index, answer) -> {
            span.add(index);
            return RowReplies.row(key, status, answer);
        });
    }

    @Override
    public CompletableFuture<List<byte[]>> multiGetAsync(final List<byte[]> keys) {
        final ReadSpan span = new ReadSpan();
        final List<byte[]> given = List.copyOf(keys);
        final List<Row> rows = readLocally(span, isPending(given), reads -> reads.rows(id, given));
        if (rows != null || given.isEmpty()) {
            return calls.result(isBlocking, values(rows == null ? List.of() : rows));
        }
        return OneStateRead.read(this, new MultiGet(given.stream().map(byte[]::clone).toList(), 0)).thenApply(EmbeddedTable::values);
    }

    private static List<byte[]> values(final List<Row> rows) {
        return Arrays.asList(rows.stream().map(row -> row == null ? null : row.value()).toArray(byte[][]::new));
    }

    private <T> CompletableFuture<T> get(final byte[] key, final boolean followsWrites, final Call.Decoder<T> decoder) {
        return calls.query(isBlocking, followsWrites, out -> out.requests().get(id, out.wrap(KEY, key).buffer(), 0, key.length), decoder);
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(final byte[] key) {
        Objects.requireNonNull(key, "key");
        preload(key);
        return command(key, to -> to.delete(id, key), (status, index, answer) -> status == ApplyStatus.OK);
    }

    @Override
    public CompletableFuture<RangeRemoval> deleteRangeAsync(final byte[] from, final byte[] to, final int keysMax) {
        Objects.requireNonNull(from, "from");
        Objects.requireNonNull(to, "to");
        RangeBounds.requireDeleteLimit(keysMax);
        return calls.command(
            isBlocking ? null : calls.pending.marksOfTable(id),
            encoder -> encoder.deleteRange(id, from, to, keysMax),
            (status, index, answer) -> new RangeRemoval(answer.removed(), answer.removeHasMore()));
    }

    @Override
    public CompletableFuture<Boolean> compareAndSetAsync(
        final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        if (expected == null) {
            return putIfAbsentAsync(key, value, timeToLive);
        }
        requireKeyAndValue(key, value);
        final long ttlMs = TimeToLive.ms(timeToLive);
        preload(key);
        return command(key, to -> to.compareAndSet(id, key, expected, value, ttlMs), (status, index, answer) -> status == ApplyStatus.OK);
    }

    @Override
    public CompletableFuture<Long> incrementAsync(final byte[] key, final long delta) {
        Objects.requireNonNull(key, "key");
        preload(key);
        return command(key, to -> to.increment(id, key, delta), (status, index, answer) -> answer.number());
    }

    @Override
    public CompletableFuture<Long> countAsync() {
        return countAsync(KeyRange.all());
    }

    @Override
    public CompletableFuture<Long> countAsync(final KeyRange range) {
        return RangeCount.of(this, Objects.requireNonNull(range, "range"));
    }

    /** Gets the index that a version of this table must include, without a result. */
    <T> CompletableFuture<StoreCalls.FirstReply<T>> readIndex() {
        final LiveState state = isPending() ? null : stateOfSingleNode();
        if (state != null) {
            return CompletableFuture.completedFuture(new StoreCalls.FirstReply<>(state.index(), null));
        }
        // Any query gives a read index. This one needs no rows, which may be lost.
        return query(out -> out.requests().tableByName(out.wrap(KEY, ANY_NAME)), (status, index, answer) -> new StoreCalls.FirstReply<>(index, null));
    }

    /** Runs a read that can be repeated on a pinned version, blocking. Returns null if no version can be pinned or kept. */
    <T> T readBriefly(final Function<PinnedReads, T> read) {
        return readBriefly(indexToPin(), read);
    }

    /** If a member is lost, the read begins again. Its new read index waits for the failover, as a get does. */
    <T> T readBriefly(final long firstIndex, final Function<PinnedReads, T> read) {
        for (int tries = 0; tries < group.pinTriesMax; tries++) {
            final long index = tries == 0 ? firstIndex : indexToPin();
            final PinnedReads pinned = PinnedReads.timed(calls.versionTimeoutNs(), () -> group.tryPinBriefly(index));
            if (pinned == null) {
                continue;
            }
            try (pinned) {
                return read.apply(pinned);
            } catch (final KeyValueException ex) {
                if (pinned.versionFailure() == null) {
                    throw ex;
                }
            }
        }
        return null;
    }

    @Override
    public SizeEstimate estimateSize(final KeyRange range) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final int length = RangeQueries.encodeEstimate(query, id, range);
        final Call.Decoder<SizeEstimate> decoder = (status, index, answer) -> RangeQueries.decodeEstimate(answer, range);
        return await(blockingView.query(out -> out.requests().query(query, 0, length), decoder));
    }

    @Override
    public CompletableFuture<List<Row>> scanAsync(final KeyRange range) {
        return OneStateRead.read(this, new RangeScan(Objects.requireNonNull(range, "range"), true));
    }

    @Override
    public List<byte[]> scanKeys(final KeyRange range) {
        return readKeys(() -> await(OneStateRead.read(blockingView, new RangeScan(range, false))), () -> scan(range)).stream().map(Row::key).toList();
    }

    @Override
    public Page pageKeys(final KeyRange range) {
        if (!isBlocking) {
            return blockingView.pageKeys(range);
        }
        return readKeys(() -> await(page(range, false, new ReadSpan())), () -> KeyValueTable.super.pageKeys(range));
    }

    /** A custom machine that serves scans, such as that on RocksDB, may refuse one without values. */
    static <T> T readKeys(final Supplier<T> withoutValues, final Supplier<T> withValues) {
        try {
            return withoutValues.get();
        } catch (final KeyValueException ex) {
            if (!QueryRefusals.isUnsupported(ex)) {
                throw ex;
            }
            return withValues.get();
        }
    }

    @Override
    public CompletableFuture<Page> pageAsync(final KeyRange range) {
        return page(Objects.requireNonNull(range, "range"), true, new ReadSpan());
    }

    CompletableFuture<Page> page(final KeyRange range, final boolean withValues, final ReadSpan span) {
        final LiveReader.IndexedPage local = readLocally(span, isPending(), reads -> reads.page(id, range, Integer.MAX_VALUE, withValues));
        if (local != null && !(local.page().rows().isEmpty() && local.page().hasMore())) {
            return calls.result(isBlocking, local.page());
        }
        final Page pinned = local != null ? null : pageBesideEviction(version -> {
            final Page page = withValues ? version.page(id, range) : version.pageKeys(id, range);
            span.add(version.version().index());
            return page;
        });
        if (pinned != null) {
            return calls.result(isBlocking, pinned);
        }
        return query(pageRequest(range, withValues), (status, index, answer) -> {
            span.add(index);
            return RowReplies.page(answer);
        });
    }

    Call.Request pageRequest(final KeyRange range, final boolean withValues) {
        if (withValues) {
            return out -> out.requests().scan(id, toScanRange(out, range));
        }
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final int length = RangeQueries.encodeScanKeys(query, id, range, calls.channel().bodyBytesMax());
        return out -> out.requests().query(query, 0, length);
    }

    /** A scan of expired rows keeps conflicting with their eviction, and the Applier would have to pass them all. Returns null for any other. */
    private Page pageBesideEviction(final Function<PinnedReads, Page> read) {
        final LiveReader reads = isBlocking ? calls.localReads() : null;
        return reads != null && reads.mayHaveExpiredKeys() ? readPinned(this::indexToPin, read) : null;
    }

    @Override
    public <T> T tryReadLocalVersion(final Function<OneVersion, T> task) {
        // A caller with a timeout could not leave a read from disk.
        return calls.localReads() == null || calls.hasTimeout() ? null : readPinned(this::indexToPin, task::apply);
    }

    /** Returns null if the caller should send a query instead, which gives the status of a failure, awaits a rebuild, and follows a restore. */
    <T> T readPinned(final LongSupplier readIndex, final Function<PinnedReads, T> read) {
        try (PinnedReads pinned = PinnedReads.timed(calls.versionTimeoutNs(), () -> group.tryPin(readIndex))) {
            return pinned == null ? null : read.apply(pinned);
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNKNOWN) {
                throw ex;
            }
            return null;
        } catch (final DamagedPageException | HistoryChangedException ex) {
            return null;
        }
    }

    /** Reads a row, blocking, and records its version in the span. The caller must not modify the key afterwards. */
    Row readRow(final byte[] key, final ReadSpan span) {
        return blockingView.readRowBlocking(key, span);
    }

    private Row readRowBlocking(final byte[] key, final ReadSpan span) {
        final Row row = readRowLocally(key, span);
        return row == null ? await(queryRow(key, span)) : row == LiveReader.NO_ROW ? null : row;
    }

    List<Row> readRows(final List<byte[]> keys, final ReadSpan span) {
        final List<Row> rows = blockingView.readLocally(span, isPending(keys), reads -> reads.rows(id, keys));
        if (rows != null || keys.isEmpty()) {
            return rows == null ? List.of() : rows;
        }
        return new MultiGet(keys, 0).allRows(query -> await(query.firstPart(blockingView, span)));
    }

    /** Reads as many leading keys as one query holds. */
    List<Row> readLeadingRows(final List<byte[]> keys, final ReadSpan span) {
        return await(new MultiGet(keys, 0).firstPart(blockingView, span)).rows();
    }

    Page readPage(final KeyRange range, final ReadSpan span) {
        return await(blockingView.page(range, true, span));
    }

    /** Pins a version of all tables that is at least as recent as a read that begins now. Returns null if no version can be pinned. */
    PinnedReads tryPin() {
        return PinnedReads.timed(calls.versionTimeoutNs(), () -> group.tryPin(this::indexToPin));
    }

    /** Like {@link #tryPin}, but takes none of the permits of transactions, because an export may keep it for long. */
    PinnedReads tryPinForExport() {
        return PinnedReads.timed(calls.versionTimeoutNs(), () -> PinnedReads.tryOpenWithoutPermit(this::indexToPin, group::version));
    }

    /** Like {@link #tryPin}, but competes only with other open transactions. */
    PinnedReads tryPinForOpenTransaction(final boolean mayWait) {
        return PinnedReads.timed(calls.versionTimeoutNs(), () -> group.tryPinForOpenTransaction(this::indexToPin, mayWait));
    }

    /** Like {@link #tryPin}, but throws the reason. It takes none of the permits of transactions, because the application may keep it for long. */
    Version pinVersion() {
        try {
            return group.version(indexToPin());
        } catch (final EngineException ex) {
            throw PinnedReads.asReadFailure(ex);
        }
    }

    /** Returns the index that a pinned version must include. A single node needs no query for that, which would wait for a long entry. */
    long indexToPin() {
        return indexToPin(calls.pending.mayChangeAnything());
    }

    long indexToPin(final boolean followsWrites) {
        final LiveState state = followsWrites || needsTimedQueryToPin() ? null : stateOfSingleNode();
        final long index = state == null ? -1 : state.index();
        return index < 0 ? awaitReadIndex(followsWrites) : index;
    }

    /** Opening a view waits for the Applier without a limit, so a call with a timeout first makes sure that it answers. */
    private boolean needsTimedQueryToPin() {
        return calls.hasTimeout() && !isBesideLongEntry();
    }

    /** Returns true if a query would now wait for a long entry, whereas a version can be pinned at once. */
    boolean isBesideLongEntry() {
        final LiveState state = stateOfSingleNode();
        return state != null && state.isFrozen();
    }

    LiveState stateOfSingleNode() {
        final LiveReader reads = calls.localReads();
        return reads == null || reads.needsReadIndex() ? null : reads.state();
    }

    /** Looks up another table of the same store, blocking. Returns null if it does not exist. */
    EmbeddedTable findTable(final String tableName) {
        final byte[] bytes = tableName.getBytes(StandardCharsets.UTF_8);
        return await(calls.query(true, calls.pending.mayChangeTableNames(), out -> out.requests().tableByName(out.wrap(KEY, bytes)),
            (status, index, answer) -> status == ApplyStatus.NOT_FOUND ? null :
                new EmbeddedTable(store, group, calls, tableName, answer.tableId())));
    }

    StoreGroup group() {
        return group;
    }

    /** Returns true if both tables belong to the same engine or cluster. */
    boolean sharesStateWith(final EmbeddedTable other) {
        return group == other.group || knownHistoryId() != 0 && knownHistoryId() == other.knownHistoryId();
    }

    private long knownHistoryId() {
        if (group.historyId() == 0) {
            awaitReadIndex(false);
        }
        return group.historyId();
    }

    @Override
    public RowIterator iterate(final KeyRange range) {
        Objects.requireNonNull(range, "range");
        final StreamRead stream = StreamRead.opening();
        return stream != null ? iterate(range, true, stream) : new IteratorRequest(blockingView, range, true, null).open();
    }

    @Override
    public RowIterator iterate(final KeyRange range, final boolean withValues, final StreamRead read) {
        return TableStreams.open(new IteratorRequest(blockingView, range, withValues, read));
    }

    @Override
    public Pinned tryPin(final StreamRead read) {
        return TableStreams.tryPin(blockingView, read);
    }

    private static ScanRange toScanRange(final CallWindow out, final KeyRange range) {
        final ScanRange filled = out.range();
        filled.from().wrap(out.wrap(KEY, range.from()));
        filled.to().wrap(out.wrap(VALUE, range.to()));
        filled.prefix().wrap(out.wrap(EXPECTED, range.prefix()));
        filled.startAfter().wrap(out.wrap(AFTER, range.after()));
        return filled.reverse(range.isReversed()).rowsMax(range.limit());
    }

    private static void requireKeyAndValue(final byte[] key, final byte[] value) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
    }

    @Override
    public <T> T call(final Function<KeyValueTable, CompletableFuture<T>> request) {
        return await(request.apply(blockingView));
    }

    @Override
    public <T> T await(final CompletableFuture<T> future) {
        return calls.await(future);
    }
}
