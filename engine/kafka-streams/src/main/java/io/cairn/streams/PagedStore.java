package io.cairn.streams;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.apache.kafka.streams.processor.internals.ChangelogRecordDeserializationHelper;
import org.apache.kafka.streams.processor.internals.RecordBatchingStateRestoreCallback;
import org.apache.kafka.streams.query.Position;
import org.apache.kafka.streams.query.PositionBound;
import org.apache.kafka.streams.query.Query;
import org.apache.kafka.streams.query.QueryConfig;
import org.apache.kafka.streams.query.QueryResult;
import org.apache.kafka.streams.state.internals.PositionSerde;
import org.apache.kafka.streams.state.internals.StoreQueryUtils;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * What all stores have in common: they open, restore from the changelog, commit with its offsets, and answer queries with a position.
 *
 * <p>One thread writes at a time: the one that restores, then the one that processes. Any other may read: single entries under the lock of the
 * {@link StorePages}, ranges from a pinned version without one.
 */
abstract class PagedStore implements StateStore {
    /** What Kafka Streams writes for an offset that nobody knows: it restores from the beginning then. */
    private static final long UNKNOWN_OFFSET = -4;

    private final String name;
    private final Set<PinnedIterator<?>> iterators = ConcurrentHashMap.newKeySet();
    private volatile StorePages pages;
    private StateStoreContext context;
    private InputPosition position = new InputPosition(Position.emptyPosition());
    private Position committedPosition = Position.emptyPosition();

    PagedStore(final String name) {
        this.name = name;
    }

    /** The pages are there: finds the trees. */
    abstract void open(StorePages opened);

    /** Takes a record of the changelog over. The lock is held. */
    abstract void restore(ConsumerRecord<byte[], byte[]> record);

    @Override
    public final String name() {
        return name;
    }

    @Override
    public void init(final StateStoreContext stateStoreContext, final StateStore root) {
        context = stateStoreContext;
        final StorePages opened;
        try {
            opened = StorePages.open(
                name, stateStoreContext.stateDir().toPath().resolve("cairn").resolve(name), StreamsSettings.of(stateStoreContext.appConfigs()));
        } catch (final RuntimeException ex) {
            throw new ProcessorStateException("Store " + name + " cannot be opened: " + ex.getMessage(), ex);
        }
        final byte[] stored = opened.position();
        position = new InputPosition(stored == null ? Position.emptyPosition() : PositionSerde.deserialize(ByteBuffer.wrap(stored)));
        committedPosition = position.get().copy();
        open(opened);
        opened.begin();
        pages = opened;
        final boolean isConsistencyAsked = StreamsConfig.InternalConfig.getBoolean(
            stateStoreContext.appConfigs(), StreamsConfig.InternalConfig.IQ_CONSISTENCY_OFFSET_VECTOR_ENABLED, false);
        if (root != null) {
            stateStoreContext.register(root, (RecordBatchingStateRestoreCallback)records -> restoreAll(records, isConsistencyAsked), () -> { });
        }
    }

    private void restoreAll(final Collection<ConsumerRecord<byte[], byte[]>> records, final boolean isConsistencyAsked) {
        final StorePages open = pages();
        synchronized (open) {
            beforeRestore(records);
            for (final ConsumerRecord<byte[], byte[]> record : records) {
                restore(record);
                ChangelogRecordDeserializationHelper.applyChecksAndUpdatePosition(record, isConsistencyAsked, position.get());
            }
        }
    }

    /** Looks at records before any is taken over. The lock is held. */
    void beforeRestore(final Collection<ConsumerRecord<byte[], byte[]>> records) {
    }

    /** Throws where the store is closed. */
    final StorePages pages() {
        final StorePages open = pages;
        if (open == null) {
            throw new InvalidStateStoreException("Store " + name + " is currently closed");
        }
        return open;
    }

    final StateStoreContext context() {
        return context;
    }

    /** The record that is being processed is in the state. The lock is held. */
    final void processed() {
        position.advance(context.recordMetadata().orElse(null));
    }

    final PinnedRoot root(final IsolationLevel isolation) {
        final StorePages open = pages();
        return isolation == IsolationLevel.READ_COMMITTED ? open.committed() : open.current();
    }

    /** It is closed with the store, where its user forgets to. */
    final <T extends PinnedIterator<?>> T registered(final T iterator) {
        pages();
        iterators.add(iterator);
        return iterator;
    }

    final void forget(final PinnedIterator<?> iterator) {
        iterators.remove(iterator);
    }

    @Override
    public void commit(final Map<TopicPartition, Long> changelogOffsets) {
        final StorePages open = pages;
        if (open != null) {
            synchronized (open) {
                final ByteBuffer bytes = PositionSerde.serialize(position.get());
                open.commit(changelogOffsets, Arrays.copyOf(bytes.array(), bytes.limit()));
                committedPosition = position.get().copy();
            }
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
        return open.isBlank() ? Long.valueOf(UNKNOWN_OFFSET) : open.offset(partition);
    }

    @Override
    public final long approximateNumUncommittedBytes() {
        final StorePages open = pages;
        return open == null ? 0 : open.uncommittedBytes();
    }

    @Override
    public final boolean persistent() {
        return true;
    }

    @Override
    public final boolean isOpen() {
        return pages != null;
    }

    @Override
    public final Position getPosition() {
        final StorePages open = pages;
        if (open == null) {
            return position.get().copy();
        }
        synchronized (open) {
            return position.get().copy();
        }
    }

    @Override
    public <R> QueryResult<R> query(final Query<R> query, final PositionBound positionBound, final QueryConfig config) {
        final Position seen;
        synchronized (pages()) {
            seen = config.getIsolationLevel() == IsolationLevel.READ_COMMITTED ? committedPosition.copy() : position.get().copy();
        }
        return StoreQueryUtils.handleBasicQueries(query, positionBound, config, this, seen, context);
    }

    /** Answers a query of the store's own, where the position allows it. */
    final <R> QueryResult<R> answer(final QueryConfig config, final PositionBound bound, final Supplier<R> result) {
        final long startNs = System.nanoTime();
        final Position seen;
        synchronized (pages()) {
            seen = config.getIsolationLevel() == IsolationLevel.READ_COMMITTED ? committedPosition.copy() : position.get().copy();
        }
        final int partition = context.taskId().partition();
        final QueryResult<R> answer = StoreQueryUtils.isPermitted(seen, bound, partition) ? QueryResult.forResult(result.get()) :
            QueryResult.notUpToBound(seen, bound, partition);
        if (config.isCollectExecutionInfo()) {
            answer.addExecutionInfo("Handled in " + getClass() + " in " + (System.nanoTime() - startNs) + "ns");
        }
        answer.setPosition(seen);
        return answer;
    }

    @Override
    public void close() {
        final StorePages open = pages;
        pages = null;
        List.copyOf(iterators).forEach(PinnedIterator::close);
        if (open != null) {
            open.close();
        }
    }
}
