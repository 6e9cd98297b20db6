package io.cairn.engine.sim;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.fsm.command.RowDigest;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A workload of transactions on accounts whose balances must sum to zero. A concurrent batch often transfers money between a transaction's reads and
 * its commit, so a missed conflict or an inconsistent read changes the sum. Single-threaded.
 */
record Accounts(SplittableRandom random, Coverage coverage) {
    private static final String PREFIX = "b";
    private static final int COUNT = 7;
    private static final int HALF = COUNT / 2;
    /** The last account. Its value is so long that a transaction checks it by a digest, and that it cannot be incremented. */
    private static final int PADDED = COUNT - 1;

    void call(final KeyValueStore store) {
        switch (random.nextInt(9)) {
            case 0, 1 -> Application.transact(store, coverage, transaction -> transfer(store, transaction));
            case 2 -> Application.transact(store, coverage, transaction -> merge(store, transaction));
            case 3 -> check("a transaction", Application.transact(store, coverage, transaction -> audit(store, transaction)));
            case 4 -> check("multiGet", store.multiGet(IntStream.range(0, COUNT).mapToObj(Accounts::key).toList()).stream()
                .mapToLong(Accounts::number).sum());
            case 5 -> transferByDigest(store);
            case 6 -> mergeByDigest(store);
            case 7 -> Application.transact(store, coverage, transaction -> deposit(store, transaction));
            default -> check("an iterator", iterate(store));
        }
    }

    private Boolean transfer(final KeyValueStore store, final Transaction transaction) {
        final long amount = 1 + random.nextInt(9);
        add(transaction, key(random.nextInt(PADDED)), -amount);
        writeConcurrently(store);
        add(transaction, key(random.nextInt(PADDED)), amount);
        return true;
    }

    /**
     * Moves the first half of the accounts into one account. It also deletes accounts that its scan did not find, so a phantom in that range must
     * cause a conflict.
     */
    private Boolean merge(final KeyValueStore store, final Transaction transaction) {
        final long sum = sumOfFirstHalf(transaction);
        writeConcurrently(store);
        IntStream.range(0, HALF).forEach(account -> transaction.delete(key(account)));
        add(transaction, key(HALF), sum);
        return true;
    }

    /** Moves money into the padded account, sometimes while another caller does the same. */
    private Boolean deposit(final KeyValueStore store, final Transaction transaction) {
        final long balance = number(transaction.get(key(PADDED)));
        if (random.nextInt(3) == 0) {
            EmbeddedKeyValueStore.asAnotherCaller(() -> {
                final byte[] stored = store.get(key(PADDED));
                store.write(new WriteBatch().ifEqual(key(PADDED), stored).put(key(PADDED), padded(number(stored) + 1)).increment(key(0), -1));
            });
        }
        transaction.put(key(PADDED), padded(balance + 2));
        add(transaction, key(HALF), -2);
        return true;
    }

    private static byte[] padded(final long balance) {
        return Rows.bytes(String.format(Locale.ROOT, "%064d", balance));
    }

    /** Empties an account by a batch of its own making. */
    private void transferByDigest(final KeyValueStore store) {
        final byte[] key = key(random.nextInt(PADDED));
        final byte[] value = store.get(key);
        if (value != null) {
            final RowDigest digests = new RowDigest().seed(random.nextLong(), random.nextLong());
            final long expiryMs = random.nextBoolean() ? RowDigest.ANY_EXPIRY : Long.MAX_VALUE;
            final WriteBatch batch = new WriteBatch()
                .ifDigest(0, new UnsafeBuffer(key), 0, key.length, digests, digests.ofValue(value, 0, value.length), value.length, expiryMs)
                .delete(key).increment(key(random.nextInt(PADDED)), number(value));
            write(store, batch, Coverage.Event.VALUE_DIGEST_MATCHED, Coverage.Event.VALUE_DIGEST_DIFFERED);
        }
    }

    /** Does what {@link #merge} does, by a batch of its own making. */
    private void mergeByDigest(final KeyValueStore store) {
        final RowDigest digests = new RowDigest().seed(random.nextLong(), random.nextLong());
        final RowDigest.Range rows = new RowDigest.Range().clear(random.nextBoolean());
        long sum = 0;
        for (final KeyValueTable.Row row : store.scan(KeyRange.between(key(0), key(HALF)))) {
            final byte[] value = row.value();
            rows.add(digests, row.key(), 0, row.key().length, digests.ofValue(value, 0, value.length), value.length, row.expiryMs());
            sum += number(value);
        }
        final UnsafeBuffer from = new UnsafeBuffer(key(0));
        final UnsafeBuffer to = new UnsafeBuffer(key(HALF));
        final WriteBatch batch = new WriteBatch()
            .ifRange(0, from, 0, from.capacity(), to, 0, to.capacity(), digests, rows).deleteRange(key(0), key(HALF)).increment(key(HALF), sum);
        write(store, batch, Coverage.Event.RANGE_DIGEST_MATCHED, Coverage.Event.RANGE_DIGEST_DIFFERED);
    }

    private void write(final KeyValueStore store, final WriteBatch batch, final Coverage.Event applied, final Coverage.Event failed) {
        writeConcurrently(store);
        coverage.add(store.write(batch).isApplied() ? applied : failed);
    }

    private Long audit(final KeyValueStore store, final Transaction transaction) {
        final long sum = sumOfFirstHalf(transaction);
        writeConcurrently(store);
        return sum + IntStream.range(HALF, COUNT).mapToLong(account -> number(transaction.get(key(account)))).sum();
    }

    private long iterate(final KeyValueStore store) {
        long sum = 0;
        try (RowIterator rows = store.iterate(KeyRange.prefix(Rows.bytes(PREFIX)))) {
            while (rows.hasNext()) {
                sum += number(rows.next().value());
                writeConcurrently(store);
            }
        }
        return sum;
    }

    private void writeConcurrently(final KeyValueStore store) {
        if (random.nextInt(3) == 0) {
            final long amount = 1 + random.nextInt(9);
            final WriteBatch batch = new WriteBatch().increment(key(random.nextInt(PADDED)), -amount).increment(key(random.nextInt(PADDED)), amount);
            EmbeddedKeyValueStore.asAnotherCaller(() -> store.write(batch));
        }
    }

    private static long sumOfFirstHalf(final Transaction transaction) {
        return transaction.scan(KeyRange.between(key(0), key(HALF))).stream().mapToLong(row -> number(row.value())).sum();
    }

    private static void add(final Transaction transaction, final byte[] key, final long amount) {
        transaction.put(key, Rows.bytes(Long.toString(number(transaction.get(key)) + amount)));
    }

    private static byte[] key(final int account) {
        return Rows.bytes(PREFIX + account);
    }

    /** Parses a decimal value; an absent value counts as 0. */
    static long number(final byte[] value) {
        return value == null ? 0 : Long.parseLong(Rows.text(value));
    }

    static void verify(final Rows state) {
        check("the final state", state.table(0).subMap(PREFIX, PREFIX + COUNT).values().stream()
            .mapToLong(value -> Long.parseLong(value.text())).sum());
    }

    private static void check(final String where, final Long sum) {
        if (sum != null && sum != 0) {
            throw new AssertionError("transactions are not serializable: the accounts add up to " + sum + " in " + where);
        }
    }
}
