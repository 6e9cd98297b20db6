package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.client.typed.StreamSource;
import io.cairn.engine.client.typed.TypedTables;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.KeyCall;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.RangeQueries;
import io.cairn.engine.table.StoredTables;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * One table of a store, embedded or remote. Thread-safe.
 *
 * <p>Its writes and the read of one value are here. A blocking put and a get of the live state need neither a future nor a lambda. All other reads
 * go to {@link TableReads}, which pins versions through {@link TableVersions} and gets read indexes from {@link ReadIndexes}.
 *
 * <p>Most blocking methods are defaults of {@link KeyValueTable}, which {@link #call} the asynchronous method on the table's blocking view.
 */
sealed class EmbeddedTable implements KeyValueTable, TypedTables.Source, OneVersion.Source, StreamSource permits EmbeddedKeyValueStore {
    private static final UnsafeBuffer NO_ROOM = new UnsafeBuffer(new byte[0]);

    final TableAdapter adapter;
    final StoreCalls calls;
    final TableReads reads;

    private final KeyValueStore store;
    private final int id;
    private final boolean isBlocking;
    /** The blocking view of this table, whose methods return futures that are already complete. */
    private final EmbeddedTable blockingView;

    /** @param store null if this object is the store. */
    EmbeddedTable(final KeyValueStore store, final StoreGroup group, final StoreCalls calls, final String name, final int id) {
        this.store = store == null ? (KeyValueStore)this : store;
        this.calls = calls;
        this.id = id;
        reads = new TableReads(group, calls, name, id);
        adapter = new TableAdapter(reads.blockingView);
        isBlocking = false;
        blockingView = new EmbeddedTable(this);
    }

    private EmbeddedTable(final EmbeddedTable table) {
        store = table.store;
        calls = table.calls;
        id = table.id;
        reads = table.reads.blockingView;
        adapter = table.adapter;
        isBlocking = true;
        blockingView = this;
    }

    @Override
    public String name() {
        return reads.name;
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

    StoreGroup group() {
        return reads.group;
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

    @Override
    public boolean deleteKey(final DirectBuffer key, final int keyOffset, final int keyLength) {
        return BufferCalls.delete(this, key, keyOffset, keyLength);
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

    private static void requireKeyAndValue(final byte[] key, final byte[] value) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
    }

    @Override
    public byte[] get(final byte[] key) {
        final byte[] value = blockingView.getLocally(key);
        return value != LiveReader.DECLINED ? value : await(blockingView.queryValue(key));
    }

    @Override
    public CompletableFuture<byte[]> getAsync(final byte[] key) {
        final byte[] value = getLocally(key);
        return value != LiveReader.DECLINED ? calls.result(isBlocking, value) : queryValue(key);
    }

    private byte[] getLocally(final byte[] key) {
        Objects.requireNonNull(key, "key");
        final LiveReader reader = reads.liveReader(reads.isPending(key, key.length));
        return reader == null ? LiveReader.DECLINED : reader.get(id, key);
    }

    private CompletableFuture<byte[]> queryValue(final byte[] key) {
        return reads.queryKey(key, (status, index, answer) -> status == ApplyStatus.NOT_FOUND ? null : answer.value(new Bytes()).toArray());
    }

    @Override
    public int getInto(
        final DirectBuffer key, final int keyOffset, final int keyLength, final MutableDirectBuffer value, final int valueOffset,
        final int valueCapacity) {
        return BufferCalls.get(this, key, keyOffset, keyLength, value, valueOffset, valueCapacity);
    }

    @Override
    public boolean containsKey(final byte[] key) {
        if (!LiveReader.isValid(Objects.requireNonNull(key, "key").length) || !calls.canReadBeside(true)) {
            return get(key) != null;
        }
        final LiveReader reader = reads.blockingView.liveReader(reads.isPending(key, key.length));
        final int length = reader == null ? OptimisticTree.CONFLICT : reader.copy(id, key, key.length, NO_ROOM, 0, 0);
        if (length != OptimisticTree.CONFLICT) {
            return length != OptimisticTree.ABSENT;
        }
        return TableReads.readKeys(() -> reads.queryHasKey(key), () -> get(key) != null);
    }

    @Override
    public CompletableFuture<Row> getRowAsync(final byte[] key) {
        return reads.row(Objects.requireNonNull(key, "key").clone(), new ReadSpan());
    }

    @Override
    public CompletableFuture<List<byte[]>> multiGetAsync(final List<byte[]> keys) {
        return MultiGet.values(reads, List.copyOf(keys));
    }

    @Override
    public CompletableFuture<Long> countAsync() {
        return countAsync(KeyRange.all());
    }

    @Override
    public CompletableFuture<Long> countAsync(final KeyRange range) {
        return RangeCount.of(reads, Objects.requireNonNull(range, "range"));
    }

    @Override
    public SizeEstimate estimateSize(final KeyRange range) {
        final Call.Decoder<SizeEstimate> decoder = (status, index, answer) -> RangeQueries.decodeEstimate(answer, range);
        return await(reads.blockingView.query(ReadRequests.estimate(id, range), decoder));
    }

    @Override
    public CompletableFuture<List<Row>> scanAsync(final KeyRange range) {
        return OneStateRead.read(reads, new RangeScan(Objects.requireNonNull(range, "range"), true));
    }

    @Override
    public List<byte[]> scanKeys(final KeyRange range) {
        final RangeScan keys = new RangeScan(range, false);
        return TableReads.readKeys(() -> await(OneStateRead.read(reads.blockingView, keys)), () -> scan(range)).stream().map(Row::key).toList();
    }

    @Override
    public CompletableFuture<Page> pageAsync(final KeyRange range) {
        return reads.page(Objects.requireNonNull(range, "range"), true, new ReadSpan());
    }

    @Override
    public Page pageKeys(final KeyRange range) {
        return TableReads.readKeys(() -> await(reads.blockingView.page(range, false, new ReadSpan())), () -> KeyValueTable.super.pageKeys(range));
    }

    @Override
    public RowIterator iterate(final KeyRange range) {
        return IteratorRequest.iterate(reads.blockingView, Objects.requireNonNull(range, "range"));
    }

    @Override
    public RowIterator iterate(final KeyRange range, final boolean withValues, final StreamRead read) {
        return TableStreams.open(new IteratorRequest(reads.blockingView, range, withValues, read));
    }

    @Override
    public Pinned tryPin(final StreamRead read) {
        return TableStreams.tryPin(reads, read);
    }

    @Override
    public <T> T tryReadLocalVersion(final Function<OneVersion, T> task) {
        // A caller with a timeout could not leave a read from disk.
        return calls.localReads() == null || calls.hasTimeout() ? null : reads.versions.tryRead(PinPurpose.READ, task::apply);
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
