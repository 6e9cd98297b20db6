package io.cairn.bench.peers.store;

import io.cairn.bench.peers.LibraryVersion;
import io.cairn.engine.client.KeyValueTable.Row;
import org.agrona.CloseHelper;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.type.ByteArrayDataType;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;

/**
 * H2's MVStore. By default it commits in the background once per second. Here every operation is committed, so that an acknowledged write survives a
 * process crash as in the other stores. In turns with fsync, every commit is also synced. Only one thread may write.
 */
public final class SharedMvStore implements PeerStore {
    private static final int CACHE_MIB = 512;

    private boolean isSynced;
    private MVStore store;
    private MVMap<byte[], byte[]> map;

    @Override
    public String configuration() {
        return "H2 MVStore " + LibraryVersion.fromJarName(MVStore.class)
            + ", commit() after each put or batch, forced: and sync(); cache " + CACHE_MIB
            + " MiB, single writer, byte arrays";
    }

    @Override
    public void open(final Path directory, final boolean shouldSync) {
        isSynced = shouldSync;
        store = new MVStore.Builder().fileName(directory.resolve("kv.mv").toString()).cacheSize(CACHE_MIB).open();
        map = store.openMap("kv", new MVMap.Builder<byte[], byte[]>()
            .keyType(ByteArrayDataType.INSTANCE).valueType(ByteArrayDataType.INSTANCE).singleWriter());
    }

    @Override
    public PeerClient newClient() {
        return new MvCalls();
    }

    @Override
    public void close() {
        CloseHelper.close(store);
        store = null;
    }

    private final class MvCalls implements PeerClient {
        /** The live map, or a pinned version of it. */
        private MVMap<byte[], byte[]> readable = map;

        @Override
        public byte[] get(final byte[] key) {
            return readable.get(key);
        }

        @Override
        public void put(final byte[] key, final byte[] value) {
            map.put(key.clone(), value.clone());
            commit();
        }

        @Override
        public void putAll(final List<Row> rows) {
            rows.forEach(row -> map.put(row.key().clone(), row.value().clone()));
            commit();
        }

        private void commit() {
            store.commit();
            if (isSynced) {
                store.sync();
            }
        }

        @Override
        public long firstLong(final byte[] key, final int valueBytes) {
            final byte[] value = get(key);
            return value != null && value.length == valueBytes ? first(value) : ABSENT;
        }

        @Override
        public long sum(final byte[] from, final int rowsMax, final int valueBytes) {
            long sum = ABSENT;
            final Cursor<byte[], byte[]> rows = readable.cursor(from);
            for (int row = 0; row < rowsMax && rows.hasNext(); row++) {
                sum = Math.abs(sum + rows.next().length + first(rows.getValue()));
            }
            return sum;
        }

        private static long first(final byte[] value) {
            return ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong(0);
        }

        @Override
        public void pin() {
            readable = map.openVersion(map.getVersion());
        }
    }
}
