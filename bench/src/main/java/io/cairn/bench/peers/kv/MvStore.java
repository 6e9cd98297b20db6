package io.cairn.bench.peers.kv;

import io.cairn.bench.peers.LibraryVersion;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.type.ByteArrayDataType;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/**
 * H2's MVStore. By default it commits in the background once per second. Here every operation is committed, so that an acknowledged write survives a
 * process crash as in the other stores. In turns with fsync, every commit is also synced.
 */
final class MvStore implements Store {
    private static final int CACHE_MIB = 512;

    private final int valueBytes;
    private boolean isForced;
    private MVStore store;
    private MVMap<byte[], byte[]> map;
    /** The map that reads use: the live map, or a pinned version of it. */
    private MVMap<byte[], byte[]> readable;

    MvStore(final int valueBytes) {
        this.valueBytes = valueBytes;
    }

    @Override
    public String configuration() {
        return "H2 MVStore " + LibraryVersion.of(MVStore.class) + ", commit() after each put or batch, forced: and sync(); cache " + CACHE_MIB
            + " MiB, single writer, byte arrays";
    }

    @Override
    public void open(final Path directory, final boolean isForcedNow) {
        isForced = isForcedNow;
        store = new MVStore.Builder().fileName(directory.resolve("kv.mv").toString()).cacheSize(CACHE_MIB).open();
        map = store.openMap("kv", new MVMap.Builder<byte[], byte[]>()
            .keyType(ByteArrayDataType.INSTANCE).valueType(ByteArrayDataType.INSTANCE).singleWriter());
        readable = map;
    }

    private static byte[] bytes(final ByteBuffer from) {
        final byte[] bytes = new byte[from.remaining()];
        from.get(bytes);
        return bytes;
    }

    private static long first(final byte[] value) {
        return ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong(0);
    }

    @Override
    public void put(final ByteBuffer key, final ByteBuffer value) {
        add(key, value);
        commit();
    }

    @Override
    public void begin() {
        // Nothing to do: a batch consists of all changes since the last commit.
    }

    @Override
    public void add(final ByteBuffer key, final ByteBuffer value) {
        map.put(bytes(key), bytes(value));
    }

    @Override
    public void commit() {
        store.commit();
        if (isForced) {
            store.sync();
        }
    }

    @Override
    public long get(final ByteBuffer key) {
        final byte[] value = readable.get(bytes(key));
        return value != null && value.length == valueBytes ? first(value) : MISSING;
    }

    @Override
    public long scan(final ByteBuffer from, final int rowsMax) {
        long mixed = MISSING;
        final Cursor<byte[], byte[]> rows = readable.cursor(bytes(from));
        for (int row = 0; row < rowsMax && rows.hasNext(); row++) {
            mixed = Math.abs(mixed + rows.next().length + first(rows.getValue()));
        }
        return mixed;
    }

    @Override
    public void pin() {
        readable = map.openVersion(map.getVersion());
    }

    @Override
    public void release() {
        readable = map;
    }

    @Override
    public void close() {
        if (store != null) {
            store.close();
            store = null;
        }
    }
}
