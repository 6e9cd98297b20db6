package io.cairn.bench.torture;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;

import java.time.Duration;

/**
 * A process that takes a lock again and again, and writes its number and token under it. It ignores the state of its lease, so only the fence stops
 * it once it has lost the lock. Its arguments are its number and the cluster's endpoints.
 */
public final class Contender {
    static final Duration TTL = Duration.ofSeconds(3);
    static final String TABLE = "fenced";
    /** Printed for each write that the fence refused. */
    static final String REFUSED = "REFUSED";

    private static final int WRITES_PER_HOLD = 8;
    private static final long PAUSE_MS = 50;

    private Contender() {
    }

    /** Runs until the process is killed, or its parent has ended. */
    public static void main(final String[] arguments) throws InterruptedException {
        ProcessHandle.current().parent().ifPresent(parent -> parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
        final CairnClientContext context = new CairnClientContext().cluster(arguments[1]).bufferLength(1 << 20);
        try (CairnClient client = CairnClient.unconnected(context); KeyValueStore store = client.keyValueStore(); Leases leases = Leases.of(client)) {
            while (client.isOpen()) {
                try (Lease lease = leases.grant(TTL)) {
                    final int tableId = store.createTable(TABLE).id();
                    while (hold(lease, store, tableId, arguments[0])) {
                        Thread.sleep(PAUSE_MS);
                    }
                    System.out.println(REFUSED);
                } catch (final KeyValueException | EngineException ex) {
                    System.err.println(ex.getMessage());
                    Thread.sleep(PAUSE_MS);
                }
            }
        }
    }

    /** Returns false if a write was refused. */
    private static boolean hold(final Lease lease, final KeyValueStore store, final int tableId, final String number) throws InterruptedException {
        try (FencedLock lock = lease.lock("torture")) {
            for (int i = 0; i < WRITES_PER_HOLD; i++) {
                final byte[] value = TortureClient.bytes(number + " " + lock.token());
                if (!store.write(lock.fence(new WriteBatch()).put(tableId, TortureClient.bytes("holder"), value)).isApplied()) {
                    return false;
                }
                Thread.sleep(PAUSE_MS);
            }
            return true;
        }
    }
}
