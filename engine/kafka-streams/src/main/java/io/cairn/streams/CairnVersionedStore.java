package io.cairn.streams;

import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageStateException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.query.MultiVersionedKeyQuery;
import org.apache.kafka.streams.query.PositionBound;
import org.apache.kafka.streams.query.Query;
import org.apache.kafka.streams.query.QueryConfig;
import org.apache.kafka.streams.query.QueryResult;
import org.apache.kafka.streams.query.ResultOrder;
import org.apache.kafka.streams.state.VersionedKeyValueStore;
import org.apache.kafka.streams.state.VersionedRecord;
import org.apache.kafka.streams.state.VersionedRecordIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * A store that keeps several timestamped versions of each key. A version is valid until the key's next version. A delete is stored as a tombstone.
 *
 * <p>A stored key is the length of the application's key, that key, and the timestamp, so all versions of a key are adjacent. A second table lists
 * keys by the time at which a version was replaced. It is used to remove versions once the history retention has passed.
 */
final class CairnVersionedStore extends PagedStore implements VersionedKeyValueStore<Bytes, byte[]> {
    static final List<String> TABLES = List.of("versions", "replaced");

    private static final Logger LOG = LoggerFactory.getLogger(CairnVersionedStore.class);
    private static final byte[] REMOVED = {0};
    private static final int EXPIRY_BATCH = 4;

    private final long historyMs;
    private Table versions;
    private Table supersededIndex;
    private Sensor droppedRecords;
    private long streamTimeMs = -1;

    CairnVersionedStore(final String name, final long historyMs) {
        super(name, Layout.VERSIONED);
        this.historyMs = historyMs;
    }

    /** One version of a key. The stored bytes are 1 followed by the value, or a single 0 for a tombstone. */
    private record Version(long time, byte[] stored) {
        boolean isRemoval() {
            return stored.length == 1 && stored[0] == 0;
        }

        byte[] value() {
            return Arrays.copyOfRange(stored, 1, stored.length);
        }
    }

    @Override
    void open(final StorePages opened) {
        versions = opened.table(TABLES.get(0));
        supersededIndex = opened.table(TABLES.get(1));
        droppedRecords = droppedRecordsSensor();
        streamTimeMs = -1;
    }

    @Override
    void migrate(final StorePages opened, final byte[] key, final byte[] value) {
        throw new IllegalStateException("versioned stores have only one layout");
    }

    @Override
    void restore(final StorePages opened, final ConsumerRecord<byte[], byte[]> record) {
        if (record.timestamp() >= streamTimeMs - historyMs) {
            putVersion(record.key(), record.value(), record.timestamp());
        }
    }

    @Override
    public long put(final Bytes key, final byte[] value, final long timestamp) {
        Objects.requireNonNull(key, "key cannot be null");
        synchronized (writablePages()) {
            final long validTo = dropIfLate(timestamp) ? PUT_RETURN_CODE_NOT_PUT : putVersion(key.get(), value, timestamp);
            advancePosition();
            return validTo;
        }
    }

    private boolean dropIfLate(final long timestamp) {
        final boolean isLate = timestamp < streamTimeMs - historyMs;
        if (isLate) {
            droppedRecords.record();
            LOG.warn("Store {} skips a record that is older than its history of {} ms", name(), historyMs);
        }
        return isLate;
    }

    @Override
    public VersionedRecord<byte[]> delete(final Bytes key, final long timestamp) {
        Objects.requireNonNull(key, "key cannot be null");
        synchronized (writablePages()) {
            if (dropIfLate(timestamp)) {
                return null;
            }
            final VersionedRecord<byte[]> before = get(key, timestamp);
            putVersion(key.get(), null, timestamp);
            advancePosition();
            return before;
        }
    }

    /** Stores a version. Returns the timestamp of the key's next version, or {@code PUT_RETURN_CODE_VALID_TO_UNDEFINED} if there is none. */
    private long putVersion(final byte[] key, final byte[] value, final long time) {
        try {
            return insert(key, value, time);
        } catch (final PageStateException ex) {
            throw pages().fail(ex);
        }
    }

    private long insert(final byte[] key, final byte[] value, final long time) {
        streamTimeMs = Math.max(streamTimeMs, time);
        final byte[] stored = value == null ? REMOVED : ByteBuffer.allocate(1 + value.length).put((byte)1).put(value).array();
        pages().put(versions, versionKey(key, time), stored);
        final Version newer = versionAfter(versions.cursor(), key, time);
        if (newer != null) {
            pages().put(supersededIndex, supersededKey(newer.time, key), new byte[0]);
        }
        if (value == null || versionAtOrBefore(versions.cursor(), key, time - 1) != null) {
            pages().put(supersededIndex, supersededKey(time, key), new byte[0]);
        }
        expire();
        return newer == null ? PUT_RETURN_CODE_VALID_TO_UNDEFINED : newer.time;
    }

    /** Removes expired versions of a few keys. Each put calls this, and it handles more entries than a put adds, so no backlog builds up. */
    private void expire() {
        for (int i = 0; i < EXPIRY_BATCH; i++) {
            final TreeScan first = new TreeScan(supersededIndex.cursor(), null, null, true);
            if (!first.next() || ByteBuffer.wrap(first.key()).getLong() >= streamTimeMs - historyMs) {
                return;
            }
            final long time = ByteBuffer.wrap(first.key()).getLong();
            final byte[] key = Arrays.copyOfRange(first.key(), Long.BYTES, first.key().length);
            pages().put(supersededIndex, first.key(), null);
            final Version at = versionAtOrBefore(versions.cursor(), key, time);
            Version old = versionAtOrBefore(versions.cursor(), key, time - 1);
            while (old != null) {
                pages().put(versions, versionKey(key, old.time), null);
                old = versionAtOrBefore(versions.cursor(), key, time - 1);
            }
            if (at != null && at.time == time && at.isRemoval()) {
                pages().put(versions, versionKey(key, time), null);
            }
        }
    }

    private static byte[] versionKey(final byte[] key, final long time) {
        return ByteBuffer.allocate(Integer.BYTES + key.length + Long.BYTES).putInt(key.length).put(key).putLong(time).array();
    }

    private static byte[] supersededKey(final long time, final byte[] key) {
        return ByteBuffer.allocate(Long.BYTES + key.length).putLong(time).put(key).array();
    }

    /** Returns the key's latest version at or before the given time, or null if there is none. */
    private static Version versionAtOrBefore(final BTreeCursor cursor, final byte[] key, final long time) {
        return time < 0 ? null : firstVersion(new TreeScan(cursor, versionKey(key, 0), versionKey(key, time), false));
    }

    /** Returns the key's first version after the given time, or null if there is none. */
    private static Version versionAfter(final BTreeCursor cursor, final byte[] key, final long time) {
        return time == Long.MAX_VALUE ? null : firstVersion(new TreeScan(cursor, versionKey(key, time + 1), versionKey(key, Long.MAX_VALUE), true));
    }

    private static Version firstVersion(final TreeScan scan) {
        return scan.next() ? version(scan) : null;
    }

    private static Version version(final TreeScan scan) {
        return new Version(ByteBuffer.wrap(scan.key()).getLong(scan.key().length - Long.BYTES), scan.value());
    }

    @Override
    public VersionedRecord<byte[]> get(final Bytes key) {
        return get(key, Long.MAX_VALUE);
    }

    @Override
    public VersionedRecord<byte[]> get(final Bytes key, final long asOfTimestamp) {
        return read(false, cursor -> find(cursor, key, asOfTimestamp));
    }

    private <T> T read(final boolean isCommitted, final Function<BTreeCursor, T> reader) {
        final StorePages pages = pages();
        synchronized (pages) {
            pages.checkReadable();
            try {
                return reader.apply(pages.cursor(versions, pages.version(isCommitted)));
            } catch (final PageStateException ex) {
                throw pages.fail(ex);
            }
        }
    }

    private VersionedRecord<byte[]> find(final BTreeCursor cursor, final Bytes key, final long time) {
        Objects.requireNonNull(key, "key cannot be null");
        final Version version = versionAtOrBefore(cursor, key.get(), time);
        if (version == null || version.isRemoval()) {
            return null;
        }
        final Version next = versionAfter(cursor, key.get(), version.time);
        if (next == null) {
            return new VersionedRecord<>(version.value(), version.time);
        }
        // Replaced versions older than the history retention may already be removed, so they are never returned.
        return time < streamTimeMs - historyMs ? null : new VersionedRecord<>(version.value(), version.time, next.time);
    }

    private boolean isWithinHistory(final long timeMs) {
        return timeMs >= streamTimeMs - historyMs;
    }

    /** Returns all versions of the key that were valid at some time between {@code from} and {@code to}, inclusive. */
    private List<VersionedRecord<byte[]>> find(final BTreeCursor cursor, final Bytes key, final long from, final long to, final ResultOrder order) {
        final List<VersionedRecord<byte[]>> found = new ArrayList<>();
        final TreeScan scan = new TreeScan(cursor, versionKey(key.get(), 0), versionKey(key.get(), Long.MAX_VALUE), false);
        long validTo = Long.MAX_VALUE;
        boolean isLatest = true;
        while (scan.next() && validTo > from && (isLatest || isWithinHistory(to))) {
            final Version version = version(scan);
            final boolean isRetained = isLatest || isWithinHistory(validTo);
            if (version.time <= to && !version.isRemoval() && isRetained) {
                found.add(isLatest ? new VersionedRecord<>(version.value(), version.time) :
                    new VersionedRecord<>(version.value(), version.time, validTo));
            }
            validTo = version.time;
            isLatest = false;
        }
        if (order == ResultOrder.ASCENDING) {
            Collections.reverse(found);
        }
        return found;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R> QueryResult<R> query(final Query<R> query, final PositionBound positionBound, final QueryConfig config) {
        if (!(query instanceof MultiVersionedKeyQuery)) {
            return super.query(query, positionBound, config);
        }
        return runQuery(config, positionBound, () -> {
            final MultiVersionedKeyQuery<Bytes, byte[]> asked = (MultiVersionedKeyQuery<Bytes, byte[]>)query;
            final long from = asked.fromTime().map(Instant::toEpochMilli).orElse(0L);
            final long to = asked.toTime().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
            return (R)new Records(name(), read(isCommitted(config), cursor -> find(cursor, asked.key(), from, to, asked.resultOrder())).iterator());
        });
    }

    /** Iterates over copies of the records, so it holds no pages and need not be closed. */
    private static final class Records implements VersionedRecordIterator<byte[]> {
        private final String store;
        /** Null once the iterator is closed. */
        private Iterator<VersionedRecord<byte[]>> records;

        Records(final String store, final Iterator<VersionedRecord<byte[]>> records) {
            this.store = store;
            this.records = records;
        }

        private Iterator<VersionedRecord<byte[]>> records() {
            if (records == null) {
                throw StoreIterator.closedError(store);
            }
            return records;
        }

        @Override
        public void close() {
            records = null;
        }

        @Override
        public boolean hasNext() {
            return records().hasNext();
        }

        @Override
        public VersionedRecord<byte[]> next() {
            return records().next();
        }
    }

    @Override
    public VersionedKeyValueStore<Bytes, byte[]> readOnly(final IsolationLevel isolation) {
        return isCommitted(isolation) ? new CommittedVersions(this) : this;
    }

    /** Reads the key's version at the given time, as of the store's last commit. */
    VersionedRecord<byte[]> getCommitted(final Bytes key, final long time) {
        return read(true, cursor -> find(cursor, key, time));
    }
}
