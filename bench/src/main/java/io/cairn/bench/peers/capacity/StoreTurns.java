package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Alternates between loaded stores in short turns, so that changes in the machine's speed affect all of them equally. Each process is suspended
 * between its turns, so its compactions run only during its own turns. Not thread-safe.
 */
final class StoreTurns {
    /**
     * Length of a turn. The other stores' turns must add up to less than {@code snapshot.trigger.idle}, or Cairn would consider itself idle and
     * compact.
     */
    private static final long TURN_NS = TimeUnit.SECONDS.toNanos(3);
    /** Unrecorded time at the start of a turn, while its threads start. */
    private static final long LEAD_IN_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Map<String, StoreProcess> stores = new LinkedHashMap<>();
    private final BiConsumer<String, IOException> onFailure;

    /** Creates an empty rotation. If a product fails, {@code onFailure} is called and the product gets no more turns. */
    StoreTurns(final BiConsumer<String, IOException> onFailure) {
        this.onFailure = onFailure;
    }

    /** Suspends a store and adds it to the rotation. The caller remains responsible for closing it. */
    void add(final String product, final StoreProcess store) throws IOException {
        store.suspend();
        stores.put(product, store);
    }

    /** Sends these commands to each store in turn. */
    void send(final String... commands) {
        for (final String product : List.copyOf(stores.keySet())) {
            final StoreProcess store = stores.get(product);
            try {
                store.resume();
                for (final String command : commands) {
                    store.sendRequest(command);
                }
                store.suspend();
            } catch (final IOException ex) {
                stores.remove(product).close();
                onFailure.accept(product, ex);
            }
        }
    }

    /**
     * Runs a workload on each store for the same total time.
     *
     * @param workload a worker command without its duration arguments.
     * @return operations per second by product. The time to write back a turn's dirty pages counts against that product.
     */
    Map<String, Double> measure(final String workload, final long durationNs) {
        final long rounds = Math.max(1, (durationNs + TURN_NS - 1) / TURN_NS);
        final long turnNs = Math.max(1, durationNs / rounds);
        final Map<String, Double> rates = new LinkedHashMap<>();
        for (long round = 0; round < rounds; round++) {
            for (final String product : List.copyOf(stores.keySet())) {
                final StoreProcess store = stores.get(product);
                try {
                    store.resume();
                    final double rate = store.sendRequest(workload + " " + turnNs + " " + LEAD_IN_NS);
                    rates.merge(product, rate * turnNs / (turnNs + store.suspend()) / rounds, Double::sum);
                } catch (final IOException ex) {
                    stores.remove(product).close();
                    rates.remove(product);
                    onFailure.accept(product, ex);
                }
            }
        }
        return rates;
    }
}
