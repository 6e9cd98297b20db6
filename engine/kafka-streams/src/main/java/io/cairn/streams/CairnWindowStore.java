package io.cairn.streams;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.TimeWindow;
import org.apache.kafka.streams.state.HeadersBytesStore;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.ReadOnlyWindowStore;
import org.apache.kafka.streams.state.TimestampedBytesStore;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.state.WindowStoreIterator;
import org.apache.kafka.streams.state.internals.WindowKeySchema;
import org.apache.kafka.streams.state.internals.WithRetentionPeriod;

import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;

/** A window store. Its keys have the changelog's format: the application's key, the window's start, then a sequence number for duplicates. */
class CairnWindowStore extends SegmentedStore implements WindowStore<Bytes, byte[]> {
    private static final int SUFFIX_BYTES = Layout.Kind.WINDOWS.suffixBytes;
    private static final WindowKeySchema SCHEMA = new WindowKeySchema();

    private final long windowMs;
    private final boolean isKeepingDuplicates;
    private int sequence;

    /** The definition of a window store, as given by the application. */
    record Parameters(String name, Layout layout, long retentionMs, long windowMs, boolean isKeepingDuplicates) {
    }

    CairnWindowStore(final Parameters parameters) {
        super(parameters.name, parameters.layout, parameters.retentionMs);
        windowMs = parameters.windowMs;
        isKeepingDuplicates = parameters.isKeepingDuplicates;
    }

    /**
     * Picks the subclass whose marker interfaces fit the value format and the Kafka version. Older versions lack some of these interfaces. Each
     * subclass has its own return statement, so that the bytecode verifier loads none; see {@link KafkaRuntime}.
     */
    static WindowStore<Bytes, byte[]> create(final Parameters parameters) {
        final ValueFormat format = parameters.layout.format();
        if (KafkaRuntime.HAS_RETENTION_HINT) {
            if (format == ValueFormat.HEADERS) {
                return new HintedWithHeaders(parameters);
            }
            if (format == ValueFormat.TIMESTAMPED) {
                return new HintedTimestamped(parameters);
            }
            return new Hinted(parameters);
        }
        if (format == ValueFormat.HEADERS) {
            return new WithHeaders(parameters);
        }
        if (format == ValueFormat.TIMESTAMPED) {
            return new Timestamped(parameters);
        }
        return new CairnWindowStore(parameters);
    }

    private static class Timestamped extends CairnWindowStore implements TimestampedBytesStore {
        Timestamped(final Parameters parameters) {
            super(parameters);
        }
    }

    private static class WithHeaders extends Timestamped implements HeadersBytesStore {
        WithHeaders(final Parameters parameters) {
            super(parameters);
        }
    }

    private static final class Hinted extends CairnWindowStore implements WithRetentionPeriod {
        Hinted(final Parameters parameters) {
            super(parameters);
        }
    }

    private static final class HintedTimestamped extends Timestamped implements WithRetentionPeriod {
        HintedTimestamped(final Parameters parameters) {
            super(parameters);
        }
    }

    private static final class HintedWithHeaders extends WithHeaders implements WithRetentionPeriod {
        HintedWithHeaders(final Parameters parameters) {
            super(parameters);
        }
    }

    @Override
    public final void put(final Bytes key, final byte[] value, final long windowStartTimestamp) {
        Objects.requireNonNull(key, "key cannot be null");
        if (value == null && isKeepingDuplicates) {
            // Ignore the delete: with duplicates, the key and window do not identify one value.
            return;
        }
        synchronized (writablePages()) {
            if (isKeepingDuplicates) {
                sequence = sequence + 1 & Integer.MAX_VALUE;
            }
            segments.process(WindowKeySchema.toStoreKeyBinary(key, windowStartTimestamp, sequence).get(), value);
        }
    }

    @Override
    public final byte[] fetch(final Bytes key, final long time) {
        return fetch(key, time, false);
    }

    private byte[] fetch(final Bytes key, final long time, final boolean isCommitted) {
        Objects.requireNonNull(key, "key cannot be null");
        synchronized (pages()) {
            return segments.get(WindowKeySchema.toStoreKeyBinary(key, time, sequence).get(), isCommitted);
        }
    }

    private Windowed<Bytes> windowed(final byte[] stored) {
        final long start = segments.time(stored);
        final long end = start + windowMs;
        return new Windowed<>(
            Bytes.wrap(Arrays.copyOf(stored, stored.length - SUFFIX_BYTES)), new TimeWindow(start, end < 0 ? Long.MAX_VALUE : end));
    }

    private <K> StoreIterator<K> iterator(
        final Keys keys, final long timeFrom, final long timeTo, final boolean isForward, final boolean isCommitted, final Function<byte[], K> rows) {
        synchronized (pages()) {
            final long from = segments.earliestLiveTime(timeFrom);
            final Predicate<byte[]> isWanted = key -> {
                final boolean isInTimeRange = segments.time(key) >= from && segments.time(key) <= timeTo;
                return isInTimeRange && (keys == null || segments.isKeyWithin(key, keys.from, keys.to));
            };
            return segments.iterator(
                new TimeSegments.Selection(keys == null ? null : keys.bounds(from, timeTo), from, timeTo, isForward, isWanted), isCommitted, rows);
        }
    }

    /** The range of application keys in a query; {@code isSingleKey} is true for a query of a single key. */
    private record Keys(Bytes from, Bytes to, boolean isSingleKey) {
        TimeSegments.Bounds bounds(final long timeFrom, final long timeTo) {
            return isSingleKey ? new TimeSegments.Bounds(SCHEMA.lowerRangeFixedSize(from, timeFrom), SCHEMA.upperRangeFixedSize(to, timeTo)) :
                new TimeSegments.Bounds(from, SCHEMA.upperRange(to, timeTo));
        }
    }

    private WindowStoreIterator<byte[]> values(
        final Bytes key, final long timeFrom, final long timeTo, final boolean isForward, final boolean isCommitted) {
        Objects.requireNonNull(key, "key cannot be null");
        return new Values(iterator(new Keys(key, key, true), timeFrom, timeTo, isForward, isCommitted, segments::time));
    }

    private KeyValueIterator<Windowed<Bytes>, byte[]> windows(
        final Bytes keyFrom, final Bytes keyTo, final long timeFrom, final long timeTo, final boolean isForward, final boolean isCommitted) {
        KeyRange.warnIfReversed(name(), keyFrom, keyTo);
        return iterator(new Keys(keyFrom, keyTo, false), timeFrom, timeTo, isForward, isCommitted, this::windowed);
    }

    private KeyValueIterator<Windowed<Bytes>, byte[]> windows(
        final long timeFrom, final long timeTo, final boolean isForward, final boolean isCommitted) {
        return iterator(null, timeFrom, timeTo, isForward, isCommitted, this::windowed);
    }

    @Override
    public final WindowStoreIterator<byte[]> fetch(final Bytes key, final long timeFrom, final long timeTo) {
        return values(key, timeFrom, timeTo, true, false);
    }

    @Override
    public final WindowStoreIterator<byte[]> backwardFetch(final Bytes key, final long timeFrom, final long timeTo) {
        return values(key, timeFrom, timeTo, false, false);
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> fetch(final Bytes keyFrom, final Bytes keyTo, final long timeFrom, final long timeTo) {
        return windows(keyFrom, keyTo, timeFrom, timeTo, true, false);
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> backwardFetch(
        final Bytes keyFrom, final Bytes keyTo, final long timeFrom, final long timeTo) {
        return windows(keyFrom, keyTo, timeFrom, timeTo, false, false);
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> fetchAll(final long timeFrom, final long timeTo) {
        return windows(timeFrom, timeTo, true, false);
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> backwardFetchAll(final long timeFrom, final long timeTo) {
        return windows(timeFrom, timeTo, false, false);
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> all() {
        return fetchAll(0, Long.MAX_VALUE);
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> backwardAll() {
        return backwardFetchAll(0, Long.MAX_VALUE);
    }

    @Override
    public final ReadOnlyWindowStore<Bytes, byte[]> readOnly(final IsolationLevel isolation) {
        return isCommitted(isolation) ? new Committed() : this;
    }

    /** Iterates over the values of one key, with the start time of each window as the iterator's key. */
    private record Values(StoreIterator<Long> entries) implements WindowStoreIterator<byte[]> {
        @Override
        public void close() {
            entries.close();
        }

        @Override
        public Long peekNextKey() {
            return entries.peekNextKey();
        }

        @Override
        public boolean hasNext() {
            return entries.hasNext();
        }

        @Override
        public KeyValue<Long, byte[]> next() {
            return entries.next();
        }
    }

    /** A read-only view of the store as of its last commit. */
    private final class Committed implements ReadOnlyWindowStore<Bytes, byte[]> {
        @Override
        public byte[] fetch(final Bytes key, final long time) {
            return CairnWindowStore.this.fetch(key, time, true);
        }

        @Override
        public WindowStoreIterator<byte[]> fetch(final Bytes key, final Instant timeFrom, final Instant timeTo) {
            return values(key, timeFrom.toEpochMilli(), timeTo.toEpochMilli(), true, true);
        }

        @Override
        public WindowStoreIterator<byte[]> backwardFetch(final Bytes key, final Instant timeFrom, final Instant timeTo) {
            return values(key, timeFrom.toEpochMilli(), timeTo.toEpochMilli(), false, true);
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> fetch(
            final Bytes keyFrom, final Bytes keyTo, final Instant timeFrom, final Instant timeTo) {
            return windows(keyFrom, keyTo, timeFrom.toEpochMilli(), timeTo.toEpochMilli(), true, true);
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> backwardFetch(
            final Bytes keyFrom, final Bytes keyTo, final Instant timeFrom, final Instant timeTo) {
            return windows(keyFrom, keyTo, timeFrom.toEpochMilli(), timeTo.toEpochMilli(), false, true);
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> fetchAll(final Instant timeFrom, final Instant timeTo) {
            return windows(timeFrom.toEpochMilli(), timeTo.toEpochMilli(), true, true);
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> backwardFetchAll(final Instant timeFrom, final Instant timeTo) {
            return windows(timeFrom.toEpochMilli(), timeTo.toEpochMilli(), false, true);
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> all() {
            return windows(0, Long.MAX_VALUE, true, true);
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> backwardAll() {
            return windows(0, Long.MAX_VALUE, false, true);
        }
    }
}
