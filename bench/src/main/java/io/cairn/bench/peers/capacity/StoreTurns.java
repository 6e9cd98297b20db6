package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Loaded stores that take short turns, so that a change in the speed of the machine affects all alike. Between its turns a process is stopped, so
 * its compactions run in its own time only. One thread.
 */
final class StoreTurns {
    /** The turns of all others must be shorter than {@code snapshot.trigger.idle}, or Cairn would compact as an idle node does. */
    private static final long TURN_NS = TimeUnit.SECONDS.toNanos(3);
    /** Not recorded: the threads of a turn start meanwhile. */
    private static final long LEAD_IN_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Map<String, StoreProcess> stores = new LinkedHashMap<>();
    private final BiConsumer<String, IOException> onFailure;

    /** @param onFailure is told of a product that fails, which takes no more turns. */
    StoreTurns(final BiConsumer<String, IOException> onFailure) {
        this.onFailure = onFailure;
    }

    /** The caller still closes the store. */
    void add(final String product, final StoreProcess store) throws IOException {
        store.suspend();
        stores.put(product, store);
    }

    /**
     * Runs a workload on each store for the same time.
     *
     * @param workload a command of the worker, without its times.
     * @return operations per second by product. The time to write back what a turn left in the system's page cache counts.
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
                    final double rate = store.ask(workload + " " + turnNs + " " + LEAD_IN_NS);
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
