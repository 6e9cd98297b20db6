package io.cairn.bench.peers.kv;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.PeerTarget;
import io.cairn.bench.load.Target;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.store.SharedRocks;
import org.agrona.CloseHelper;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

import java.nio.file.Path;

/** RocksDB for {@code latency}, with the settings and the calls of the key-value suite. */
public final class RocksTarget implements PeerTarget {
    private final KeyBytes bytes;
    private final int keys;
    private final SharedRocks store;
    private StoreCalls calls;
    private boolean isLoaded;

    /** Called through reflection. Throws if the native library cannot be loaded. */
    public RocksTarget(final KeyBytes bytes, final int keys) {
        RocksDB.loadLibrary();
        this.bytes = bytes;
        this.keys = keys;
        store = new SharedRocks((long) keys * (bytes.keyBytes() + bytes.valueBytes()));
    }

    @Override
    public String configuration() {
        return store.configuration();
    }

    @Override
    public Target open(final Path directory, final boolean isSynced) throws Exception {
        store.open(directory, isSynced);
        calls = new StoreCalls(store.newClient(), bytes, keys, 1);
        if (!isLoaded) {
            calls.loadInKeyOrder();
            isLoaded = true;
            store.finishLoad();
        }
        store.prepareWrites();
        calls.warmCaches();
        return new CallTarget(calls::single);
    }

    @Override
    public void flush() {
        try (FlushOptions options = new FlushOptions()) {
            store.db().flush(options.setWaitForFlush(true).setAllowWriteStall(true));
        } catch (final RocksDBException ex) {
            throw new IllegalStateException("RocksDB's flush failed: " + ex.getMessage(), ex);
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(calls, store::close);
        calls = null;
    }
}
