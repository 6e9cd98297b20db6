package io.cairn.bench.workload;

import io.cairn.engine.client.KeyValueTable;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides which key a call uses. Scattered keys are a fixed set. Ascending keys are a queue: a put adds a key at the tail, a delete removes the one
 * at the head, and other calls choose among those between. Thread-safe.
 */
final class KeyNumbers {
    /** How far from the head a transaction claims a key. Nearer, a delete could overtake it, and the transaction would have nothing to write. */
    private static final int CLAIM_DISTANCE = 1_000;

    private final Workload workload;
    private final AtomicLong head;
    private final AtomicLong tail;
    private final AtomicLong claimed = new AtomicLong();
    /** Keys from this number on are added during the run, so their put may still be on its way. */
    private final long firstNew;
    private final boolean isRemoving;
    private final int[] keysByTenant = new int[ServiceData.TENANTS];

    private KeyNumbers(final Workload workload, final long head, final long tail) {
        this.workload = workload;
        this.head = new AtomicLong(head);
        this.tail = new AtomicLong(tail);
        firstNew = tail;
        isRemoving = workload.removesKeys();
        if (workload.uses(Mix.Operation.COUNT)) {
            for (int number = 0; number < workload.keys(); number++) {
                keysByTenant[ServiceData.tenantOf(number)]++;
            }
        }
    }

    /** Finds the ends of the queue in the store itself, so that a run continues where the last one stopped. */
    static KeyNumbers fromStore(final SharedStore store, final Workload workload) {
        if (!workload.isAscending()) {
            return new KeyNumbers(workload, 0, workload.keys());
        }
        final SizedKeys keys = workload.newKeys();
        try (SharedStore.Client client = store.newClient()) {
            final List<KeyValueTable.Row> first = client.scan(keys.key(0), 1);
            final long head = first.isEmpty() ? 0 : keys.number(first.get(0).key());
            long low = head;
            for (long high = keys.count(); low < high;) {
                final long middle = (low + high) >>> 1;
                // Series are not stored in the order of their numbers, but they lose no keys.
                if (workload.hasSeries() ? client.get(keys.key(middle)) == null : client.scan(keys.key(middle), 1).isEmpty()) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            }
            return new KeyNumbers(workload, head, low);
        } catch (final Exception ex) {
            throw new IllegalStateException("a scan for the oldest and newest key failed: " + ex, ex);
        }
    }

    /** Returns the number of the key for one operation. {@code drawn} comes from the distribution, and is below {@link Workload#keys}. */
    long next(final Mix.Operation operation, final int drawn) {
        if (!workload.isAscending()) {
            return drawn;
        }
        return switch (operation) {
            case PUT, PUTASYNC, BATCH -> tail.getAndIncrement();
            // An empty queue deletes a key that is already gone, and not the one that the next put will add.
            case DELETE -> Math.max(0, head.updateAndGet(oldest -> Math.min(oldest + 1, tail.get())) - 1);
            case TRANSACTION -> workload.readsOldest() ? claimOldKey() : recentKey(drawn);
            default -> workload.readsOldest() ? head.get() : recentKey(drawn);
        };
    }

    /** Returns a key near {@code drawn} that this method gives to no other thread. */
    long ownKey(final int drawn, final int thread, final int threads) {
        if (threads > workload.keys()) {
            throw new IllegalArgumentException("iterate needs a key for each of " + threads + " threads; raise keys");
        }
        final long number = (long) drawn - drawn % threads + thread;
        return number < workload.keys() ? number : number - threads;
    }

    /** Returns how many keys this key's tenant has, in a workload that counts. */
    int keysOfTenant(final long number) {
        return keysByTenant[ServiceData.tenantOf(number)];
    }

    private long claimOldKey() {
        final long oldest = head.get();
        final long newest = Math.max(oldest, tail.get() - 1);
        final long from = oldest + Math.min(CLAIM_DISTANCE, (newest - oldest) / 2);
        return claimed.updateAndGet(last -> last < from || last >= newest ? from : last + 1);
    }

    private long recentKey(final int drawn) {
        final long oldest = head.get();
        final long end = tail.get();
        return end == oldest ? oldest : end - 1 - drawn % (end - oldest);
    }

    /** Returns true if a correct store may lack this key. */
    boolean mayBeAbsent(final long number) {
        return isRemoving || number >= firstNew;
    }
}
