package io.cairn.streams;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import java.util.Collection;

/** The base class of window and session stores, which keep their entries in {@link TimeSegments}. */
abstract class SegmentedStore extends PagedStore {
    final TimeSegments segments;

    SegmentedStore(final String name, final Layout layout, final long retentionMs) {
        super(name, layout);
        segments = new TimeSegments(this, retentionMs);
    }

    @Override
    final void open(final StorePages opened) {
        segments.open(opened);
    }

    @Override
    final void migrate(final StorePages opened, final byte[] key, final byte[] value) {
        segments.migrate(key, value);
    }

    @Override
    final void beforeRestore(final Collection<ConsumerRecord<byte[], byte[]>> records) {
        records.forEach(record -> segments.advanceStreamTime(record.key()));
    }

    @Override
    final void restore(final StorePages opened, final ConsumerRecord<byte[], byte[]> record) {
        segments.put(record.key(), record.value());
    }

    /** Implements Kafka's {@code WithRetentionPeriod} for the subclasses that declare that interface. */
    public final long retentionPeriod() {
        return segments.retentionMs();
    }
}
