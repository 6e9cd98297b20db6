package io.cairn.streams;

import io.cairn.snapshot.sort.ExternalSort;
import io.cairn.snapshot.sort.RowBuffer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Holds back the changelog records of a key-value store that exceeds the cache, and applies them in key order, because a put in random order would
 * read and rewrite a page. Thread-safe. Its lock is taken before those of the {@link StoreSnapshots} and the {@link StorePages}.
 *
 * <p>Crash safety: offsets that are committed while records are held reach the store only after those records. A snapshot in between has older
 * offsets and some later records, which Kafka Streams then applies again.
 */
final class RestoreSort {
    /** These two bound how long the first call after a restore waits for held records, and how much a crash replays. */
    private static final long HELD_BYTES_MAX = 1L << 30;
    private static final long HELD_NS_MAX = TimeUnit.MINUTES.toNanos(1);
    /** Enough to merge {@link #HELD_BYTES_MAX} at once. */
    private static final long MEMORY_BYTES = 28L << 20;
    /** All sorts of a process together take at most this fraction of the cache's size in addition. */
    private static final int CACHE_FRACTION = 4;
    private static final int SORTS_MAX = 4;
    private static final AtomicInteger SORTS = new AtomicInteger();
    private static final int RECORDS_PER_LOCK = 64;
    private static final long TOMBSTONE = 1;
    private static final byte[] NO_VALUE = new byte[0];

    private final StorePages pages;
    private final Table table;
    private final Path directory;
    private final Consumer<Map<TopicPartition, Long>> commit;
    private final Map<TopicPartition, Long> heldOffsets = new HashMap<>();
    /** Null while no records are held. Written under this object's lock, which guards the other fields. */
    private volatile ExternalSort sort;
    private long heldBytes;
    private long heldSinceNs;

    /** @param commit records offsets in the store. */
    RestoreSort(final StorePages pages, final Table table, final Path directory, final Consumer<Map<TopicPartition, Long>> commit) {
        this.pages = pages;
        this.table = table;
        this.directory = directory;
        this.commit = commit;
    }

    boolean isHolding() {
        return sort != null;
    }

    /** Takes all records of a batch or none. If it returns false, no earlier records are held either, and the caller must apply the batch. */
    synchronized boolean tryAdd(final Collection<ConsumerRecord<byte[], byte[]>> records) {
        if (records.stream().anyMatch(record -> record.key().length > ExternalSort.KEY_BYTES_MAX)) {
            flush();
            return false;
        }
        if (sort == null && !tryBegin()) {
            return false;
        }
        try {
            for (final ConsumerRecord<byte[], byte[]> record : records) {
                final byte[] value = record.value() == null ? NO_VALUE : record.value();
                sort.add(0, record.key(), value, record.value() == null ? TOMBSTONE : 0);
                heldBytes += record.key().length + value.length;
            }
        } catch (final RuntimeException | Error ex) {
            end();
            throw pages.fail(ex);
        }
        if (heldBytes >= HELD_BYTES_MAX || System.nanoTime() - heldSinceNs >= HELD_NS_MAX) {
            flush();
        }
        return true;
    }

    private boolean tryBegin() {
        final long budgetBytes = Math.max(StreamsSettings.MEMORY_MIN, SharedCache.PAGES.assuredBytes()) / CACHE_FRACTION;
        final long sortsMax = Math.max(1, Math.min(SORTS_MAX, budgetBytes / MEMORY_BYTES));
        // A commit that covers the application's own writes must not be held back.
        if (!SharedCache.isExceeded() || pages.isNeverWritten() || pages.uncommittedBytes() > 0) {
            return false;
        }
        if (SORTS.incrementAndGet() > sortsMax) {
            SORTS.decrementAndGet();
            return false;
        }
        sort = new ExternalSort(Math.min(MEMORY_BYTES, budgetBytes), () -> directory, this::apply, false);
        heldBytes = 0;
        heldSinceNs = System.nanoTime();
        return true;
    }

    private void apply(final RowBuffer rows) {
        for (int start = 0; start < rows.count(); start += RECORDS_PER_LOCK) {
            final int from = start;
            pages.restore(() -> {
                for (int i = from; i < Math.min(rows.count(), from + RECORDS_PER_LOCK); i++) {
                    pages.put(table, rows.key(i), rows.tag(i) == TOMBSTONE ? null : rows.value(i));
                }
            });
        }
    }

    /** Holds back a commit if records are held. An empty commit clears the store's offsets, and is never held. */
    synchronized boolean tryHold(final Map<TopicPartition, Long> offsets) {
        if (sort == null || offsets.isEmpty() || offsets.values().stream().anyMatch(offset -> offset == null)) {
            return false;
        }
        heldOffsets.putAll(offsets);
        return true;
    }

    /** Applies the held records, and then the held offsets. If that fails, the store fails, and its next call throws. */
    synchronized void flush() {
        if (sort == null) {
            return;
        }
        try {
            sort.flush(() -> { });
            if (!heldOffsets.isEmpty()) {
                commit.accept(heldOffsets);
            }
        } catch (final RuntimeException | Error ex) {
            pages.fail(ex);
        } finally {
            end();
        }
    }

    private void end() {
        final ExternalSort ended = sort;
        sort = null;
        heldOffsets.clear();
        SORTS.decrementAndGet();
        ended.close();
    }
}
