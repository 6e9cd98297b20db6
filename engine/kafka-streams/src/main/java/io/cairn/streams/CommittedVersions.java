package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.apache.kafka.streams.state.VersionedKeyValueStore;
import org.apache.kafka.streams.state.VersionedRecord;

/** A read-only view of a versioned store as of its last commit. The interface's methods that would modify the store throw. */
record CommittedVersions(CairnVersionedStore store) implements VersionedKeyValueStore<Bytes, byte[]> {
    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("this view of a store is for reading only: write to the store itself");
    }

    @Override
    public long put(final Bytes key, final byte[] value, final long timestamp) {
        throw readOnly();
    }

    @Override
    public VersionedRecord<byte[]> delete(final Bytes key, final long timestamp) {
        throw readOnly();
    }

    @Override
    public VersionedRecord<byte[]> get(final Bytes key) {
        return get(key, Long.MAX_VALUE);
    }

    @Override
    public VersionedRecord<byte[]> get(final Bytes key, final long asOfTimestamp) {
        return store.getCommitted(key, asOfTimestamp);
    }

    @Override
    public String name() {
        return store.name();
    }

    @Override
    public void init(final StateStoreContext stateStoreContext, final StateStore root) {
        throw readOnly();
    }

    @Override
    public void close() {
        throw readOnly();
    }

    @Override
    public boolean persistent() {
        return true;
    }

    @Override
    public boolean isOpen() {
        return store.isOpen();
    }
}
