package io.cairn.bench.torture;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.history.Operation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * One watch of all changes, on a client of its own, which lives through the whole run. It keeps a copy of the store, to show that it has received
 * every change exactly once and in order. Its thread owns the copy until {@link #run} returns.
 */
final class TortureWatch implements Runnable, ProgressCheck.Survivor {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final int POLL_LIMIT = 1_000;

    private final CairnClientContext context;
    private final Map<String, String> copy = new HashMap<>();

    /** The values that were put. No value is put twice. */
    private final Set<String> values = new HashSet<>();
    private long lastIndex;
    private volatile long changeCount;
    private volatile long endIndex = Long.MAX_VALUE;
    private volatile Throwable failure;

    TortureWatch(final CairnClientContext context) {
        this.context = context;
    }

    @Override
    public void run() {
        final KeyValueChanges handler = new KeyValueChanges(AsyncKeyValue.DEFAULT_TABLE, new byte[0], change -> {
            // The contenders for the lock create tables of their own.
            if (change.kind() != KeyValueChange.Kind.CREATE_TABLE) {
                onChange(change);
            }
        });
        try (CairnClient client = CairnClient.connect(context); ChangeStream stream = client.subscribe(1)) {
            while (stream.nextIndex() <= endIndex) {
                if (stream.poll(handler, POLL_LIMIT, POLL_TIMEOUT) < 0) {
                    throw new IllegalStateException("no member can show entry " + stream.nextIndex() + " any more");
                }
            }
        } catch (final Throwable ex) {
            failure = ex;
        }
    }

    private void onChange(final KeyValueChange change) {
        final String key = TortureClient.text(change.key());
        final String value = TortureClient.text(change.value());
        if (change.index() <= lastIndex || change.kind() == KeyValueChange.Kind.PUT && !values.add(value)) {
            throw new IllegalStateException("entry " + change.index() + ", after " + lastIndex + ", repeats a change of " + key);
        }
        switch (change.kind()) {
            case PUT -> copy.put(key, value);
            case DELETE -> copy.remove(key);
            case INCREMENT -> copy.put(key, Long.toString(Long.parseLong(copy.getOrDefault(key, "0")) + change.number()));
            default -> throw new IllegalStateException("entry " + change.index() + " is a " + change.kind() + ", which no client sent");
        }
        lastIndex = change.index();
        changeCount++;
    }

    /** Makes the watch end once it has passed this entry. Any thread may call this. */
    void endAfter(final long index) {
        endIndex = index;
    }

    /**
     * Compares what the watch has received with what the clients did. Call this after the watch has ended.
     *
     * @param finalValues the value of every key at the end of the run, or null if it has none.
     * @return one line for each difference.
     */
    List<String> differences(final List<Operation> history, final Map<String, String> finalValues) {
        final List<String> differences = new ArrayList<>();
        for (final Operation operation : history) {
            final boolean isPut = operation.kind() == Operation.Kind.PUT || operation.kind() == Operation.Kind.CAS;
            final boolean tookEffect = operation.outcome() == Operation.Outcome.OK && !Boolean.FALSE.equals(operation.success());
            if (isPut && operation.outcome() != Operation.Outcome.UNKNOWN && tookEffect != values.contains(operation.value())) {
                differences.add("the watch " + (tookEffect ? "missed" : "invented") + " the put of " + operation.key() + "=" + operation.value());
            }
        }
        finalValues.forEach((key, value) -> {
            if (!Objects.equals(value, copy.get(key))) {
                differences.add("by the watch " + key + " is " + copy.get(key) + ", but it is " + value);
            }
        });
        return differences;
    }

    @Override
    public String name() {
        return "the watch";
    }

    @Override
    public long successCount() {
        return changeCount;
    }

    @Override
    public Throwable failure() {
        return failure;
    }
}
