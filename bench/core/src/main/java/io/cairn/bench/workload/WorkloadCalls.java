package io.cairn.bench.workload;

import io.cairn.engine.client.KeyValueTable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;

/** Draws the calls of one thread, makes them, and validates what they read. Arguments are prepared first, so that this is not timed. */
final class WorkloadCalls {
    /** These put the writers' own keys and the counters behind the loaded keys. */
    private static final byte WRITER_PREFIX = (byte) 0xFE;
    private static final byte COUNTER_PREFIX = (byte) 0xFF;

    private final Workload workload;
    private final SharedStore.Client client;
    private final KeyNumbers numbers;
    private final IntSupplier chooser;
    private final ServiceData data;
    private final Duration timeToLive;
    private final int thread;
    private final int threads;
    private final List<KeyValueTable.Row> batch = new ArrayList<>();
    private final List<byte[]> manyKeys = new ArrayList<>();
    private final long[] manyNumbers;
    private final Queue<CompletableFuture<?>> asyncPuts = new ArrayDeque<>();
    private boolean hasOwnKeys;

    // The prepared call.
    private Mix.Operation operation;
    private long number;
    private byte[] key;
    private byte[] value;
    private byte[] endKey;
    private int rowsAsked;
    private int rowsFound;

    WorkloadCalls(
        final Workload workload, final SharedStore.Client client, final KeyNumbers numbers, final IntSupplier chooser, final long seed,
        final int thread, final int threads) {
        this.workload = workload;
        this.client = client;
        this.numbers = numbers;
        this.chooser = chooser;
        this.thread = thread;
        this.threads = threads;
        data = workload.newData(seed);
        timeToLive = workload.timeToLive();
        manyNumbers = new long[Math.max(workload.multiGetKeys(), workload.transactionKeys())];
    }

    /** Makes this thread put keys that nobody reads. */
    void useOwnKeys() {
        hasOwnKeys = true;
    }

    void prepare(final Mix.Operation next) {
        operation = next;
        rowsAsked = 0;
        rowsFound = 0;
        if (operation == Mix.Operation.COMMAND || operation == Mix.Operation.QUERY) {
            value = client.nextRequest(operation == Mix.Operation.QUERY);
        } else if (operation == Mix.Operation.BATCH) {
            batch.clear();
            while (batch.size() < workload.batchPuts()) {
                number = numbers.next(operation, chooser.getAsInt());
                batch.add(new KeyValueTable.Row(data.key(number).clone(), data.value(id())));
            }
        } else if (operation == Mix.Operation.TRANSACTION) {
            batch.clear();
            for (int i = 0; i < workload.transactionKeys(); i++) {
                number = numbers.next(operation, chooser.getAsInt());
                manyNumbers[i] = number;
                batch.add(new KeyValueTable.Row(data.key(number).clone(), data.value(id())));
            }
        } else if (operation == Mix.Operation.ITERATE) {
            // No other thread writes this key, so the iterator must return exactly this value.
            number = numbers.ownKey(chooser.getAsInt(), thread, threads);
            key = data.key(number);
            value = data.value(id());
        } else if (operation == Mix.Operation.COUNT) {
            number = chooser.getAsInt();
            key = ServiceData.tenantPrefix(data.key(number));
            endKey = key.clone();
            endKey[key.length - 1]++;
        } else if (operation == Mix.Operation.MULTIGET) {
            manyKeys.clear();
            for (int i = 0; i < workload.multiGetKeys(); i++) {
                manyNumbers[i] = numbers.next(operation, chooser.getAsInt());
                manyKeys.add(data.key(manyNumbers[i]).clone());
            }
        } else {
            number = numbers.next(operation, chooser.getAsInt());
            key = data.key(number);
            if (hasOwnKeys || operation == Mix.Operation.INCREMENT) {
                key = ByteBuffer.allocate(1 + key.length).put(hasOwnKeys ? WRITER_PREFIX : COUNTER_PREFIX).put(key).array();
            }
            value = isPut() ? data.value(id()) : null;
        }
        while (!asyncPuts.isEmpty() && asyncPuts.peek().isDone()) {
            asyncPuts.remove().join();
        }
    }

    /** Waits for the asynchronous puts, and throws if one has failed. The runner bounds the wait. */
    void finish() {
        asyncPuts.forEach(CompletableFuture::join);
    }

    private boolean isPut() {
        return operation == Mix.Operation.PUT || operation == Mix.Operation.PUTASYNC;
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
        return isPut() ? key.length + value.length : 0;
    }

    /** Returns how many rows the last call asked for. */
    int rowsAsked() {
        return rowsAsked;
    }

    int rowsFound() {
        return rowsFound;
    }

    /** Makes the prepared call. Returns false if it read a key that is absent, where the workload allows that, or if a machine refused it. */
    boolean execute() throws Exception {
        switch (operation) {
            case GET -> {
                return check(counted(client.get(key)));
            }
            case SCAN -> {
                final List<KeyValueTable.Row> rows = counted(client.scan(key, workload.scanRows()));
                return check(rows.isEmpty() || !Arrays.equals(rows.get(0).key(), key) ? null : rows.get(0).value());
            }
            case TRANSACTION -> {
                return checkAll(client.replace(batch, timeToLive), batch.size());
            }
            case MULTIGET -> {
                return checkAll(client.multiGet(manyKeys), manyKeys.size());
            }
            case ITERATE -> putAndIterate();
            case COUNT -> count();
            case COMMAND, QUERY -> {
                return client.send(operation == Mix.Operation.QUERY, value);
            }
            case PUTASYNC -> asyncPuts.add(client.putAsync(key, value, timeToLive));
            case INCREMENT -> client.increment(key);
            case PUT -> client.put(key, value, timeToLive);
            case BATCH -> client.putAll(batch, timeToLive);
            default -> client.delete(key);
        }
        return true;
    }

    private byte[] counted(final byte[] found) {
        rowsAsked++;
        rowsFound += found == null ? 0 : 1;
        return found;
    }

    private List<KeyValueTable.Row> counted(final List<KeyValueTable.Row> rows) {
        rowsAsked = workload.scanRows();
        rowsFound = rows.size();
        return rows;
    }

    private void putAndIterate() throws Exception {
        client.put(key, value);
        final List<KeyValueTable.Row> rows = counted(client.iterate(key, workload.scanRows()));
        if (rows.isEmpty() || !Arrays.equals(rows.get(0).key(), key) || !Arrays.equals(rows.get(0).value(), value)) {
            throw new IllegalStateException("an iterator does not show the preceding put of key " + number);
        }
    }

    private void count() throws Exception {
        final long count = client.count(key, endKey);
        if (count != numbers.keysOfTenant(number)) {
            throw new IllegalStateException("the tenant of key " + number + " counts " + count + " keys instead of " + numbers.keysOfTenant(number));
        }
    }

    private boolean checkAll(final List<byte[]> values, final int count) {
        boolean hasAll = true;
        for (int i = 0; i < count; i++) {
            number = manyNumbers[i];
            hasAll &= check(counted(values.get(i)));
        }
        return hasAll;
    }

    private boolean check(final byte[] found) {
        if (found == null && numbers.mayBeAbsent(number)) {
            return false;
        }
        data.check(id(), found);
        return true;
    }
}
