package io.cairn.streams;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.state.HeadersBytesStore;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.ReadOnlyKeyValueStore;
import org.apache.kafka.streams.state.TimestampedBytesStore;

import java.util.List;
import java.util.Objects;

/** An ordered key-value store. An iterator sees the store as it was when the iterator was created. */
class CairnKeyValueStore extends PagedStore implements KeyValueStore<Bytes, byte[]> {
    private Table entries;

    CairnKeyValueStore(final String name, final ValueFormat format) {
        super(name, Layout.entries(format));
    }

    /** A key-value store whose values begin with a timestamp. */
    static final class Timestamped extends CairnKeyValueStore implements TimestampedBytesStore {
        Timestamped(final String name) {
            super(name, ValueFormat.TIMESTAMPED);
        }
    }

    /** A key-value store whose values begin with headers and a timestamp. */
    static final class WithHeaders extends CairnKeyValueStore implements HeadersBytesStore {
        WithHeaders(final String name) {
            super(name, ValueFormat.HEADERS);
        }
    }

    @Override
    final void open(final StorePages opened) {
        entries = opened.table(layout().table());
    }

    @Override
    final void restore(final StorePages opened, final ConsumerRecord<byte[], byte[]> record) {
        opened.put(entries, record.key(), record.value());
    }

    @Override
    final Table restoredTable() {
        return entries;
    }

    @Override
    final void migrate(final StorePages opened, final byte[] key, final byte[] value) {
        opened.put(entries, key, value);
    }

    @Override
    public final void put(final Bytes key, final byte[] value) {
        Objects.requireNonNull(key, "key cannot be null");
        synchronized (writablePages()) {
            write(key, value);
        }
    }

    private void write(final Bytes key, final byte[] value) {
        pages().put(entries, key.get(), value);
        advancePosition();
    }

    @Override
    public final byte[] putIfAbsent(final Bytes key, final byte[] value) {
        synchronized (writablePages()) {
            final byte[] before = get(key);
            if (before == null && value != null) {
                write(key, value);
            }
            return before;
        }
    }

    @Override
    public final void putAll(final List<KeyValue<Bytes, byte[]>> all) {
        all.forEach(entry -> Objects.requireNonNull(entry.key, "key cannot be null"));
        synchronized (writablePages()) {
            all.forEach(entry -> write(entry.key, entry.value));
        }
    }

    @Override
    public final byte[] delete(final Bytes key) {
        synchronized (writablePages()) {
            final byte[] before = get(key);
            write(key, null);
            return before;
        }
    }

    @Override
    public final byte[] get(final Bytes key) {
        Objects.requireNonNull(key, "key cannot be null");
        return pages().get(entries, key.get(), false);
    }

    @Override
    public final KeyValueIterator<Bytes, byte[]> range(final Bytes from, final Bytes to) {
        return range(from, to, true, false);
    }

    @Override
    public final KeyValueIterator<Bytes, byte[]> reverseRange(final Bytes from, final Bytes to) {
        return range(from, to, false, false);
    }

    @Override
    public final KeyValueIterator<Bytes, byte[]> all() {
        return range(null, null);
    }

    @Override
    public final KeyValueIterator<Bytes, byte[]> reverseAll() {
        return reverseRange(null, null);
    }

    @Override
    public final <PS extends Serializer<P>, P> KeyValueIterator<Bytes, byte[]> prefixScan(final P prefix, final PS serializer) {
        return prefixScan(prefix, serializer, false);
    }

    private <P> KeyValueIterator<Bytes, byte[]> prefixScan(final P prefix, final Serializer<P> serializer, final boolean isCommitted) {
        Objects.requireNonNull(prefix, "prefix cannot be null");
        Objects.requireNonNull(serializer, "prefixKeySerializer cannot be null");
        return StoreIterator.ofTable(pages(), entries, KeyRange.withPrefix(serializer.serialize(null, prefix)), isCommitted, Bytes::wrap);
    }

    private KeyValueIterator<Bytes, byte[]> range(final Bytes from, final Bytes to, final boolean isForward, final boolean isCommitted) {
        KeyRange.warnIfReversed(name(), from, to);
        return StoreIterator.ofTable(pages(), entries, KeyRange.between(from, to, isForward), isCommitted, Bytes::wrap);
    }

    @Override
    public final long approximateNumEntries() {
        return pages().size(entries, false);
    }

    @Override
    public final ReadOnlyKeyValueStore<Bytes, byte[]> readOnly(final IsolationLevel isolation) {
        return isCommitted(isolation) ? new Committed() : this;
    }

    /** A read-only view of the store as of its last commit. */
    private final class Committed implements ReadOnlyKeyValueStore<Bytes, byte[]> {
        @Override
        public byte[] get(final Bytes key) {
            Objects.requireNonNull(key, "key cannot be null");
            return pages().get(entries, key.get(), true);
        }

        @Override
        public KeyValueIterator<Bytes, byte[]> range(final Bytes from, final Bytes to) {
            return CairnKeyValueStore.this.range(from, to, true, true);
        }

        @Override
        public KeyValueIterator<Bytes, byte[]> reverseRange(final Bytes from, final Bytes to) {
            return CairnKeyValueStore.this.range(from, to, false, true);
        }

        @Override
        public KeyValueIterator<Bytes, byte[]> all() {
            return range(null, null);
        }

        @Override
        public KeyValueIterator<Bytes, byte[]> reverseAll() {
            return reverseRange(null, null);
        }

        @Override
        public <PS extends Serializer<P>, P> KeyValueIterator<Bytes, byte[]> prefixScan(final P prefix, final PS serializer) {
            return CairnKeyValueStore.this.prefixScan(prefix, serializer, true);
        }

        @Override
        public long approximateNumEntries() {
            return pages().size(entries, true);
        }
    }
}
