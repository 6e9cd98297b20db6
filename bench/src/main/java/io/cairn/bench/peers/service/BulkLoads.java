package io.cairn.bench.peers.service;

import io.cairn.bench.workload.ServiceData;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.KeyValueStore;

import java.util.function.BiConsumer;

/** The loads that sort their rows first. They are not in {@link StoreWorker}, because earlier releases lack their classes. */
final class BulkLoads {
    private BulkLoads() {
    }

    /** Loads Cairn with the default options, and returns the bytes of the keys and values. */
    static long load(final StorageEngine engine, final ServiceData data, final int keys) {
        try (KeyValueStore store = engine.keyValueStore(); BulkLoader loader = store.bulkLoader()) {
            final long bytes = generate(data, keys, (key, value) -> loader.put(store, key, value));
            loader.finish();
            return bytes;
        }
    }

    static long generate(final ServiceData data, final int keys, final BiConsumer<byte[], byte[]> sink) {
        long bytes = 0;
        for (int number = 0; number < keys; number++) {
            final byte[] key = data.key(number);
            final byte[] value = data.value(number);
            sink.accept(key, value);
            bytes += key.length + value.length;
        }
        return bytes;
    }
}
