package io.cairn.streams;

import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.utils.Bytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Stores window or session entries in segments, with one table per time interval. A segment is dropped when it is older than the retention. Records
 * expire at the same moments as in Kafka's segments, because operators that emit on window close depend on that.
 *
 * <p>Keys are passed in changelog format: the application's key followed by timestamps. Guarded by the lock of the {@link StorePages}.
 */
final class TimeSegments {
    private static final Logger LOG = LoggerFactory.getLogger(TimeSegments.class);
    private static final byte[] EMPTY = new byte[0];

    private final PagedStore store;
    private final Layout layout;
    private final long retentionMs;
    private final NavigableMap<Long, Segment> segments = new TreeMap<>();
    private StorePages pages;
    private Sensor droppedRecords;
    private long streamTimeMs = -1;

    /** The tables of one time interval. The index table is null unless the order is {@link Layout.Order#INDEXED}. */
    private record Segment(Table entries, Table index) {
    }

    /**
     * The parameters of a range query.
     *
     * @param keys the bounds in key order; null for a query by time only.
     * @param timeFrom the earliest time to return, inclusive.
     * @param timeTo the latest time to return, inclusive.
     * @param isForward true for ascending order, both across segments and within each segment.
     * @param isWanted filters the keys within the bounds.
     */
    record Selection(Bounds keys, long timeFrom, long timeTo, boolean isForward, Predicate<byte[]> isWanted) {
    }

    /** The lowest and highest key of a query; null means unbounded. */
    record Bounds(Bytes from, Bytes to) {
    }

    TimeSegments(final PagedStore store, final long retentionMs) {
        this.store = store;
        this.retentionMs = retentionMs;
        layout = store.layout();
    }

    void open(final StorePages opened) {
        pages = opened;
        segments.clear();
        streamTimeMs = -1;
        opened.tableNames().stream().filter(table -> layout.equals(Layout.fromTableName(table))).forEach(table -> segment(Layout.segmentOf(table)));
        droppedRecords = store.droppedRecordsSensor();
    }

    long retentionMs() {
        return retentionMs;
    }

    /** Returns the segment with this id, creating it if necessary. */
    private Segment segment(final long id) {
        Segment segment = segments.get(id);
        if (segment == null) {
            final String table = layout.table(id);
            segment = new Segment(pages.table(table), layout.order() == Layout.Order.INDEXED ? pages.table(table + Layout.INDEX) : null);
            segments.put(id, segment);
        }
        return segment;
    }

    /** Returns the timestamp that determines when an entry expires: the start of a window, or the end of a session. */
    long time(final byte[] key) {
        return ByteBuffer.wrap(key).getLong(key.length - layout.kind().suffixBytes);
    }

    /** Advances stream time to the key's timestamp. This happens even for records that are then dropped. */
    void advanceStreamTime(final byte[] key) {
        streamTimeMs = Math.max(streamTimeMs, time(key));
    }

    /** Stores the value, or removes the key if the value is null, and drops expired segments. Returns false if the key's own segment has expired. */
    boolean put(final byte[] key, final byte[] value) {
        advanceStreamTime(key);
        final long id = time(key) / layout.intervalMs();
        final long oldest = (streamTimeMs - retentionMs) / layout.intervalMs();
        if (id < oldest) {
            return false;
        }
        write(segment(id), key, value);
        while (segments.firstKey() < oldest) {
            final String table = layout.table(segments.pollFirstEntry().getKey());
            pages.drop(table);
            pages.drop(table + Layout.INDEX);
        }
        return true;
    }

    /** Stores a migrated entry without advancing stream time. */
    void migrate(final byte[] key, final byte[] value) {
        write(segment(time(key) / layout.intervalMs()), key, value);
    }

    /** Removes an entry. Unlike a put, this does not drop expired segments. */
    void remove(final byte[] key) {
        advanceStreamTime(key);
        final Segment segment = segments.get(time(key) / layout.intervalMs());
        if (segment != null) {
            write(segment, key, null);
        }
    }

    private void write(final Segment segment, final byte[] key, final byte[] value) {
        pages.put(segment.entries, layout.storedKey(key), value);
        if (segment.index != null) {
            pages.put(segment.index, key, value == null ? null : EMPTY);
        }
    }

    /** Handles a put from the application. A record that arrives after its segment expired is counted in the dropped-records metric. */
    void process(final byte[] key, final byte[] value) {
        if (put(key, value)) {
            store.advancePosition();
        } else {
            droppedRecords.record();
            LOG.warn("Store {} skips a record that is older than its retention of {} ms", store.name(), retentionMs);
        }
    }

    byte[] get(final byte[] key, final boolean isCommitted) {
        final Segment segment = time(key) < earliestLiveTime(Long.MIN_VALUE) ? null : segments.get(time(key) / layout.intervalMs());
        return segment == null ? null : pages.get(segment.entries, layout.storedKey(key), isCommitted);
    }

    /** Returns {@code from} or the earliest unexpired time, whichever is later. As in Kafka, time-ordered windows expire one millisecond later. */
    long earliestLiveTime(final long from) {
        final boolean isInclusive = layout.kind() == Layout.Kind.WINDOWS && layout.order() != Layout.Order.KEY;
        return Math.max(from, streamTimeMs - retentionMs + (isInclusive ? 0 : 1));
    }

    /** Returns an iterator over the matching segments that exist now. It does not see segments created later. */
    <K> StoreIterator<K> iterator(final Selection selection, final boolean isCommitted, final Function<byte[], K> keys) {
        final boolean isIndexUsed = layout.order() == Layout.Order.INDEXED && selection.keys != null;
        final List<StoreIterator.Source> sources = new ArrayList<>();
        if (selection.timeFrom <= selection.timeTo) {
            final NavigableMap<Long, Segment> within =
                segments.subMap(selection.timeFrom / layout.intervalMs(), true, selection.timeTo / layout.intervalMs(), true);
            for (final Segment segment : (selection.isForward ? within : within.descendingMap()).values()) {
                sources.add(isIndexUsed ? new StoreIterator.Source(segment.index, segment.entries, layout::storedKey) :
                    new StoreIterator.Source(segment.entries));
            }
        }
        final KeyRange range = isIndexUsed || layout.order() == Layout.Order.KEY ? byKey(selection) : byTime(selection);
        return new StoreIterator<>(pages, sources, range, isCommitted, keys);
    }

    private static KeyRange byKey(final Selection selection) {
        final Bounds keys = selection.keys == null ? new Bounds(null, null) : selection.keys;
        return new KeyRange(
            KeyRange.bytes(keys.from), KeyRange.bytes(keys.to), selection.isForward, key -> selection.isWanted.test(key) ? key : null);
    }

    private KeyRange byTime(final Selection selection) {
        final byte[] from = ByteBuffer.allocate(Long.BYTES).putLong(Math.max(0, selection.timeFrom)).array();
        // Keys compare as unsigned bytes, so the bound is still correct if timeTo + 1 overflows.
        final byte[] to = ByteBuffer.allocate(Long.BYTES).putLong(selection.timeTo + 1).array();
        return new KeyRange(from, to, selection.isForward, stored -> {
            final byte[] key = layout.changelogKey(stored);
            return selection.isWanted.test(key) ? key : null;
        });
    }

    /** Returns true if the application's part of the key lies within the inclusive bounds. A null bound means unbounded. */
    boolean isKeyWithin(final byte[] key, final Bytes least, final Bytes greatest) {
        final int length = key.length - layout.kind().suffixBytes;
        if (least != null && Arrays.compareUnsigned(key, 0, length, least.get(), 0, least.get().length) < 0) {
            return false;
        }
        return greatest == null || Arrays.compareUnsigned(key, 0, length, greatest.get(), 0, greatest.get().length) <= 0;
    }
}
