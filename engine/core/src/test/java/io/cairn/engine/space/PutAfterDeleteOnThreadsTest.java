package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

import static io.cairn.engine.fixture.VolumeRig.key;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** {@link PutAfterDeleteTest} for the blocking, asynchronous and transactional calls of a store, in each threading mode. */
@Tag("full")
@Timeout(240)
final class PutAfterDeleteOnThreadsTest {
    private static final int BATCH_ROWS = 16;

    private final SplittableRandom random = new SplittableRandom(1);
    private int rows;

    @ParameterizedTest
    @CsvSource({
        "callers, disk.max, blocking", "callers, disk.max, lease", "single, disk.max, transaction", "shared, disk.max, asynchronous",
        "dedicated, disk.max, blocking", "invoker, disk.max, blocking", "callers, state.memory.max, asynchronous",
        "dedicated, state.memory.max, transaction"})
    void shouldTakeAPutRightAfterADelete(final String mode, final String limit, final String call, @TempDir final Path dir) {
        final boolean isDisk = "disk.max".equals(limit);
        final int refusal = isDisk ? ReplyStatus.NO_SPACE : ApplyStatus.STATE_FULL;
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode).set("durability", "os")
            .set("wal.segment.size", "1m").set("wal.record.max", "64k").set("state.extent.size", "64k").set(limit, isDisk ? "32m" : "4m"))) {
            if ("lease".equals(call)) {
                putAfterRevocation(store, refusal);
                return;
            }
            fill(store, refusal, (batch, key) -> batch.put(key, value()));
            final byte[] end = key(rows * 3 / 4);
            if ("asynchronous".equals(call)) {
                CompletableFuture.allOf(store.writeAsync(new WriteBatch().deleteRange(key(0), end)), store.putAsync(key(0), value())).join();
            } else if ("transaction".equals(call)) {
                store.runTransaction(tx -> tx.deleteRange(key(0), end));
                store.runTransaction(tx -> tx.put(key(0), value()));
            } else {
                store.deleteRange(key(0), end);
                store.put(key(0), value());
            }
        }
    }

    private void putAfterRevocation(final Cairn store, final int refusal) {
        try (Leases leases = Leases.of(store.engine())) {
            final long lease = leases.grant(Duration.ofHours(1)).id();
            fill(store, refusal, (batch, key) -> batch.putLeased(0, key, value(), lease));
            leases.revoke(lease);
            store.put(key(0), value());
        }
    }

    private void fill(final Cairn store, final int refusal, final BiConsumer<WriteBatch, byte[]> put) {
        for (final int count : new int[] {BATCH_ROWS, 1}) {
            assertEquals(refusal, assertThrows(KeyValueException.class, () -> {
                for (; rows < 100_000; rows += count) {
                    final WriteBatch batch = new WriteBatch();
                    for (int i = 0; i < count; i++) {
                        put.accept(batch, key(rows + i));
                    }
                    store.write(batch);
                }
            }).status());
        }
    }

    private byte[] value() {
        final byte[] value = new byte[VolumeRig.VALUE_BYTES];
        random.nextBytes(value);
        return value;
    }
}
