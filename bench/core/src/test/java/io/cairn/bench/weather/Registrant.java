package io.cairn.bench.weather;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** A client that keeps one key under a lease, and watches it. Owned by the trial's main thread. */
final class Registrant implements AutoCloseable {
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final CairnClient client;
    private final KeyValueStore store;
    private final KeyValueTable table;
    private final byte[] key;
    private final Lease lease;
    private final PrefixCache cache;
    private byte[] value;
    private CompletableFuture<BatchResult> write;

    Registrant(final String cluster, final int number) {
        client = CairnClient.connect(new CairnClientContext().cluster(cluster).timeout(TIMEOUT).bufferLength(1 << 20).inFlightMax(256));
        store = client.keyValueStore();
        table = store.createTable("services");
        key = AnswerChecker.key(number);
        lease = Leases.of(client).grant(TIME_TO_LIVE);
        cache = PrefixCache.open(client, table, key, changed -> { });
    }

    void write(final int round) {
        value = AnswerChecker.key(round);
        write = store.writeAsync(new WriteBatch().putLeased(table.id(), key, value, lease.id()));
    }

    /** Returns true once the last write is answered, and the watch has delivered it. */
    boolean isServed() {
        return isAnswered() && write.join().isApplied() && Arrays.equals(value, cache.get(key)) && !cache.isStale();
    }

    boolean hasLostLease() {
        return lease.state() == Lease.State.LOST || isAnswered() && !write.join().isApplied();
    }

    boolean isAnswered() {
        return write.isDone() && !write.isCompletedExceptionally();
    }

    @Override
    public void close() {
        cache.close();
        client.close();
    }
}
