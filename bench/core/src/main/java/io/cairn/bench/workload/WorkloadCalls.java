package io.cairn.bench.workload;

import io.cairn.engine.client.KeyValueTable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntSupplier;

/** Draws the calls of one thread, makes them, and validates what they read. Arguments are prepared first, so that this is not timed. */
final class WorkloadCalls {
    private final Workload workload;
    private final SharedStore.Client client;
    private final KeyNumbers numbers;
    private final IntSupplier chooser;
    private final ServiceData data;
    private final Duration timeToLive;
    private final List<KeyValueTable.Row> batch = new ArrayList<>();

    // The prepared call.
    private Mix.Operation operation;
    private long number;
    private byte[] key;
    private byte[] value;

    WorkloadCalls(final Workload workload, final SharedStore.Client client, final KeyNumbers numbers, final IntSupplier chooser, final long seed) {
        this.workload = workload;
        this.client = client;
        this.numbers = numbers;
        this.chooser = chooser;
        data = workload.newData(seed);
        timeToLive = workload.timeToLive();
    }

    void prepare(final Mix.Operation next) {
        operation = next;
        if (operation == Mix.Operation.BATCH) {
            batch.clear();
            while (batch.size() < workload.batchPuts()) {
                number = numbers.next(operation, chooser.getAsInt());
                batch.add(new KeyValueTable.Row(data.key(number).clone(), data.value(id())));
            }
        } else {
            number = numbers.next(operation, chooser.getAsInt());
            key = data.key(number);
            value = operation == Mix.Operation.PUT || operation == Mix.Operation.TRANSACTION ? data.value(id()) : null;
        }
    }

    /** Returns the part of the key's number that its value holds. */
    private int id() {
        return (int) number & Integer.MAX_VALUE;
    }

    Mix.Operation operation() {
        return operation;
    }

    /** Returns the length of the key and value if the prepared call is a put, and otherwise 0. */
    int putBytes() {
        return operation == Mix.Operation.PUT ? key.length + value.length : 0;
    }

    /** Makes the prepared call. Returns false if it read a key that is absent, where the workload allows that. */
    boolean execute() throws Exception {
        switch (operation) {
            case GET -> {
                return check(client.get(key));
            }
            case SCAN -> {
                final List<KeyValueTable.Row> rows = client.scan(key, workload.scanRows());
                return check(rows.isEmpty() || !Arrays.equals(rows.get(0).key(), key) ? null : rows.get(0).value());
            }
            case TRANSACTION -> {
                return check(client.replace(key, value, timeToLive));
            }
            case PUT -> client.put(key, value, timeToLive);
            case BATCH -> client.putAll(batch, timeToLive);
            default -> client.delete(key);
        }
        return true;
    }

    private boolean check(final byte[] found) {
        if (found == null && numbers.mayBeAbsent(number)) {
            return false;
        }
        data.check(id(), found);
        return true;
    }
}
