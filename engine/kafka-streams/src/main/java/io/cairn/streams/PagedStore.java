package io.cairn.streams;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.processor.ProcessorContext;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.apache.kafka.streams.processor.internals.ChangelogRecordDeserializationHelper;
import org.apache.kafka.streams.processor.internals.InternalProcessorContext;
import org.apache.kafka.streams.processor.internals.RecordBatchingStateRestoreCallback;
import org.apache.kafka.streams.processor.internals.metrics.StreamsMetricsImpl;
import org.apache.kafka.streams.processor.internals.metrics.TaskMetrics;
import org.apache.kafka.streams.query.Position;
import org.apache.kafka.streams.query.PositionBound;
import org.apache.kafka.streams.query.Query;
import org.apache.kafka.streams.query.QueryConfig;
import org.apache.kafka.streams.query.QueryResult;
import org.apache.kafka.streams.state.internals.PositionSerde;
import org.apache.kafka.streams.state.internals.StoreQueryUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The base class of all stores. It opens the store, restores it from the changelog, commits changelog offsets, and answers queries with a position.
 *
 * <p>One thread writes at a time: first the restoring thread, then the processing thread. Any thread may read. Readers and writers hold the lock of
 * the {@link StorePages}.
 *
 * <p>A {@link RestoreQueue} applies large changelog batches after the restore callback has returned. Every call waits for queued batches before it
 * takes the lock, so a commit never records the offset of a record that was not applied. If a batch throws, the store fails: its next call throws,
 * and no further snapshot is taken. Beyond the cache, a {@link RestoreSort} holds records and commits back until another call needs them.
 */
abstract class PagedStore implements StateStore {
    private static final Logger LOG = LoggerFactory.getLogger(PagedStore.class);
    /** Kafka Streams' sentinel for an unknown changelog offset. It makes the restore start at the beginning of the changelog. */
    private static final long UNKNOWN_OFFSET = -4;
    private static final int RECORDS_PER_LOCK = 64;
    /** Smaller restore batches are applied on the caller's thread, because they are not worth waking another thread. */
    private static final int QUEUED_RECORDS_MIN = 128;
    /**
     * How long a call waits for queued restore batches. This is the default {@code max.poll.interval.ms}, after which the consumer group reassigns
     * the task.
     */
    private static final Duration RESTORE_WAIT_MAX = Duration.ofMinutes(5);
    private static final long ABOVE_ANY_LIMIT_BYTES = 1L << 40;

    private final String name;
    private final Layout layout;
    private final RestoreQueue restoreQueue;
    private volatile StorePages pages;
    /** Null if the records must be applied in the order of the changelog. */
    private volatile RestoreSort restoreSort;
    private StoreSnapshots snapshots;
    private StateStoreContext context;
    private StreamsSettings settings;
    /** Null if the store has no changelog, or if the context does not expose the changelog topic. */
    private String changelogTopic;
    /** True if commits arrive through the {@link CheckpointFile}, which happens only before Kafka 4.3. */
    private boolean isAttached;
    private InputPosition position = new InputPosition(Position.emptyPosition());
    private Position committedPosition = Position.emptyPosition();

    PagedStore(final String name, final Layout layout) {
        this.name = name;
        restoreQueue = new RestoreQueue(name, RESTORE_WAIT_MAX);
        this.layout = layout;
    }

    /** Looks up or creates the tables for this store's layout. */
    abstract void open(StorePages opened);

    /** Applies one changelog record. The caller holds the store's lock. */
    abstract void restore(StorePages opened, ConsumerRecord<byte[], byte[]> record);

    /** Returns the table into which {@link #restore} puts each record as it is, or null if it does more than that. */
    Table restoredTable() {
        return null;
    }

    /** Stores an entry migrated from another layout. The key is in changelog format. The caller holds the store's lock. */
    abstract void migrate(StorePages opened, byte[] key, byte[] value);

    @Override
    public final String name() {
        return name;
    }

    final Layout layout() {
        return layout;
    }

    /** Implements the overload that {@code StateStore} still declares in Kafka 3.9. */
    public final void init(final ProcessorContext processorContext, final StateStore root) {
        if (!(processorContext instanceof StateStoreContext stateStoreContext)) {
            throw new UnsupportedOperationException("Store " + name + " must be initialized with a StateStoreContext");
        }
        init(stateStoreContext, root);
    }

    @Override
    public final void init(final StateStoreContext stateStoreContext, final StateStore root) {
        context = stateStoreContext;
        settings = StreamsSettings.fromConfig(context.appConfigs());
        changelogTopic = context instanceof InternalProcessorContext<?, ?> internal ? internal.changelogFor(name) : null;
        try {
            snapshots = new StoreOpener(this, new StoreDirectory(context.stateDir().toPath(), name), settings, changelogTopic).open();
        } catch (final IOException | RuntimeException ex) {
            // The exception for an interrupted write of Kafka's checkpoint file has no message.
            throw new ProcessorStateException("Store " + name + " cannot be opened: " + (ex.getMessage() == null ? ex : ex.getMessage()), ex);
        }
        synchronized (snapshots.pages()) {
            final byte[] stored = snapshots.pages().meta().position();
            position = new InputPosition(stored == null ? Position.emptyPosition() : PositionSerde.deserialize(ByteBuffer.wrap(stored)));
            committedPosition = position.get().copy();
        }
        pages = snapshots.pages();
        try {
            register(root);
        } catch (final RuntimeException ex) {
            close();
            throw ex;
        }
    }

    private void register(final StateStore root) {
        isAttached = !KafkaRuntime.HAS_STORE_OFFSETS && changelogTopic != null && CheckpointFile.attach(context, changelogTopic, this);
        final boolean isConsistencyAsked = StreamsConfig.InternalConfig.getBoolean(
            context.appConfigs(), StreamsConfig.InternalConfig.IQ_CONSISTENCY_OFFSET_VECTOR_ENABLED, false);
        final StorePages open = pages;
        // With that setting a restored record advances the position, which a query must not see before the record.
        restoreSort = restoredTable() == null || isConsistencyAsked ? null :
            new RestoreSort(open, restoredTable(), context.stateDir().toPath(), offsets -> commit(open, offsets));
        if (root != null) {
            context.register(root, (RecordBatchingStateRestoreCallback)records -> restoreAll(records, isConsistencyAsked), () -> { });
        }
    }

    private void restoreAll(final Collection<ConsumerRecord<byte[], byte[]>> records, final boolean isConsistencyAsked) {
        final StorePages open = pages;
        // Applying a batch here would first apply all records that are held for sorting.
        if (open == null || records.size() < QUEUED_RECORDS_MIN && !isSorting()) {
            apply(pages(), records, isConsistencyAsked);
            return;
        }
        open.checkReadable();
        final List<ConsumerRecord<byte[], byte[]>> batch = new ArrayList<>(records);
        restoreQueue.add(() -> {
            try {
                if (restoreSort == null || !restoreSort.tryAdd(batch)) {
                    apply(open, batch, isConsistencyAsked);
                }
            } catch (final RuntimeException | Error ex) {
                open.fail(ex);
            }
        });
    }

    private void apply(final StorePages open, final Collection<ConsumerRecord<byte[], byte[]>> records, final boolean isConsistencyAsked) {
        synchronized (open) {
            beforeRestore(records);
        }
        final Iterator<ConsumerRecord<byte[], byte[]>> remaining = records.iterator();
        while (remaining.hasNext()) {
            open.restore(() -> {
                final Position seen = position.get();
                for (int i = 0; i < RECORDS_PER_LOCK && remaining.hasNext(); i++) {
                    final ConsumerRecord<byte[], byte[]> record = remaining.next();
                    restore(open, record);
                    ChangelogRecordDeserializationHelper.applyChecksAndUpdatePosition(record, isConsistencyAsked, seen);
                }
                if (isConsistencyAsked) {
                    committedPosition = seen.copy();
                }
            });
        }
    }

    /** Lets a subclass inspect a changelog batch before its records are applied. The caller holds the store's lock. */
    void beforeRestore(final Collection<ConsumerRecord<byte[], byte[]>> records) {
    }

    private boolean isSorting() {
        final RestoreSort sort = restoreSort;
        return sort != null && sort.isHolding();
    }

    /** Waits for queued restore batches, applies held records, and returns the pages, or null if the store is closed. */
    private StorePages pagesIfOpen() {
        final StorePages open = pages;
        // Never wait while holding the lock. Such a thread either waited before locking, or is applying a batch itself.
        if (open != null && (!restoreQueue.isEmpty() || isSorting()) && !Thread.holdsLock(open)) {
            restoreQueue.await();
            if (isSorting()) {
                restoreSort.flush();
            }
        }
        return open;
    }

    /** Waits for queued restore batches and returns the pages. Throws if the store is closed. */
    final StorePages pages() {
        final StorePages open = pagesIfOpen();
        if (open == null) {
            throw new InvalidStateStoreException("Store " + name + " is currently closed");
        }
        return open;
    }

    /** Makes room in the shared cache for a write and returns the pages. The caller must not hold the store's lock. */
    final StorePages writablePages() {
        final StorePages open = pages();
        SharedCache.snapshotUntilNotFull(open);
        return open;
    }

    final Sensor droppedRecordsSensor() {
        return TaskMetrics.droppedRecordsSensor(Thread.currentThread().getName(), context.taskId().toString(), (StreamsMetricsImpl)context.metrics());
    }

    /** Advances the input position to the record being processed. The caller holds the store's lock. */
    final void advancePosition() {
        position.advance(context.recordMetadata().orElse(null));
    }

    /** Returns true if a reader at this isolation level must not see uncommitted writes. Throws if the store is closed. */
    final boolean isCommitted(final IsolationLevel isolation) {
        Objects.requireNonNull(isolation, "isolationLevel cannot be null");
        pages();
        return isolation == IsolationLevel.READ_COMMITTED && settings.isTransactional();
    }

    final boolean isCommitted(final QueryConfig config) {
        return KafkaRuntime.HAS_TRANSACTIONS && isCommitted(config.getIsolationLevel());
    }

    @Override
    public final void commit(final Map<TopicPartition, Long> changelogOffsets) {
        if (!restoreQueue.isEmpty()) {
            restoreQueue.await();
        }
        if (isSorting() && restoreSort.tryHold(changelogOffsets)) {
            return;
        }
        final StorePages open = pagesIfOpen();
        if (open != null) {
            commit(open, changelogOffsets);
        }
    }

    private void commit(final StorePages open, final Map<TopicPartition, Long> changelogOffsets) {
        synchronized (open) {
            final ByteBuffer bytes = PositionSerde.serialize(position.get());
            open.commit(changelogOffsets, Arrays.copyOf(bytes.array(), bytes.limit()));
            committedPosition = position.get().copy();
        }
    }

    /** Before Kafka 4.3, writes a snapshot so that the store is durable on return. A store that keeps its own offsets does not need this. */
    @Override
    @SuppressWarnings("deprecation")
    public final void flush() {
        if (!KafkaRuntime.HAS_STORE_OFFSETS && !isAttached && isOpen()) {
            commit(Map.of());
            snapshots.save(StorePages.SnapshotMode.COMMITTED);
        }
    }

    @Override
    @SuppressWarnings("deprecation")
    public final boolean managesOffsets() {
        return true;
    }

    @Override
    public final Long committedOffset(final TopicPartition partition) {
        final StorePages open = pages();
        // An empty store reports UNKNOWN_OFFSET: under exactly-once, null would make Kafka Streams wipe the task's other stores. A global store must
        // not report that sentinel.
        return open.isNeverWritten() && context.taskId().partition() >= 0 ? Long.valueOf(UNKNOWN_OFFSET) : open.offsets().get(partition);
    }

    final Map<TopicPartition, Long> committedOffsets(final String topic) {
        final Map<TopicPartition, Long> offsets = new HashMap<>(pages().offsets());
        offsets.keySet().removeIf(partition -> !partition.topic().equals(topic));
        return offsets;
    }

    /**
     * Reports the uncommitted bytes of a transactional store; Kafka Streams commits early if the total exceeds its limit. Such a store cannot
     * snapshot uncommitted pages, so it reports a huge value to trigger a commit when the cache is full. Other stores report 0, because they are not
     * notified of every commit.
     */
    @Override
    public final long approximateNumUncommittedBytes() {
        final StorePages open = pages;
        final long bytes = open == null || !settings.isTransactional() ? 0 : open.uncommittedBytes();
        return bytes > 0 && SharedCache.isFull(open) ? ABOVE_ANY_LIMIT_BYTES : bytes;
    }

    @Override
    public final boolean persistent() {
        return true;
    }

    @Override
    public final boolean isOpen() {
        return pages != null;
    }

    /** Returns the position without copying it, as Kafka's window stores do, because the changelog layer requests it for every record. */
    @Override
    public final Position getPosition() {
        final StorePages open = pagesIfOpen();
        if (open == null) {
            return position.get();
        }
        synchronized (open) {
            return position.get();
        }
    }

    @Override
    public <R> QueryResult<R> query(final Query<R> query, final PositionBound positionBound, final QueryConfig config) {
        synchronized (pages()) {
            return StoreQueryUtils.handleBasicQueries(query, positionBound, config, this, position(config), context);
        }
    }

    private Position position(final QueryConfig config) {
        return (isCommitted(config) ? committedPosition : position.get()).copy();
    }

    /** Answers a query type that Kafka's generic handler does not cover, provided that the store has reached the position bound. */
    final <R> QueryResult<R> runQuery(final QueryConfig config, final PositionBound bound, final Supplier<R> result) {
        final long startNs = System.nanoTime();
        final int partition = context.taskId().partition();
        final QueryResult<R> answer;
        synchronized (pages()) {
            final Position seen = position(config);
            answer = StoreQueryUtils.isPermitted(seen, bound, partition) ? QueryResult.forResult(result.get()) :
                QueryResult.notUpToBound(seen, bound, partition);
            answer.setPosition(seen);
        }
        if (config.isCollectExecutionInfo()) {
            answer.addExecutionInfo("Handled in " + getClass() + " in " + (System.nanoTime() - startNs) + "ns");
        }
        return answer;
    }

    /**
     * Writes a final snapshot and closes the store. After an error, the store may contain uncommitted writes. A store with a changelog then keeps its
     * earlier snapshot. A store without one has no other copy, so it saves all writes as RocksDB does, except under exactly-once processing.
     */
    @Override
    public final void close() {
        final StorePages open = pagesIfOpen();
        if (open == null) {
            return;
        }
        pages = null;
        open.close();
        final boolean hasChangelog = changelogTopic != null || !open.offsets().isEmpty();
        try {
            if (changelogTopic != null && KafkaRuntime.HAS_STORE_OFFSETS && settings.isUpgrading()) {
                CheckpointFile.excludeOffsets(context, changelogTopic);
            }
            saveFinalSnapshot(hasChangelog);
        } finally {
            snapshots.close();
        }
    }

    private void saveFinalSnapshot(final boolean hasChangelog) {
        try {
            snapshots.save(hasChangelog || settings.isExactlyOnce() ? StorePages.SnapshotMode.COMMITTED : StorePages.SnapshotMode.CURRENT);
        } catch (final ProcessorStateException ex) {
            if (!hasChangelog) {
                throw ex;
            }
            LOG.warn("Store {} was closed without a last snapshot: more of its changelog is replayed at the next start", name, ex);
        }
    }
}
