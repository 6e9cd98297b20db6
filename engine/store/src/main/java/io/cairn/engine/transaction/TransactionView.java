package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import org.agrona.DirectBuffer;

import java.time.Duration;
import java.util.List;

/** Passes all calls on to a {@link TransactionTable}. */
interface TransactionView extends Transaction {
    TransactionTable checked();

    @Override
    default Transaction table(final KeyValueTable other) {
        return checked().table(other);
    }

    @Override
    default byte[] get(final byte[] key) {
        return checked().get(key);
    }

    @Override
    default Row getRow(final byte[] key) {
        return checked().getRow(key);
    }

    @Override
    default List<byte[]> multiGet(final List<byte[]> keys) {
        return checked().multiGet(keys);
    }

    @Override
    default List<Entry> scan(final KeyRange range) {
        return checked().scan(range);
    }

    @Override
    default long count(final KeyRange range) {
        return checked().count(range);
    }

    @Override
    default RowIterator iterate(final KeyRange range) {
        return checked().iterate(range);
    }

    @Override
    default Transaction unchecked() {
        return checked().unchecked();
    }

    @Override
    default void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        checked().put(key, value, timeToLive);
    }

    @Override
    default void put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength,
        final Duration timeToLive) {
        checked().put(key, keyOffset, keyLength, value, valueOffset, valueLength, timeToLive);
    }

    @Override
    default void putKeepingExpiry(final byte[] key, final byte[] value) {
        checked().putKeepingExpiry(key, value);
    }

    @Override
    default long increment(final byte[] key, final long delta) {
        return checked().increment(key, delta);
    }

    @Override
    default void putWithExpiryOf(final byte[] key, final byte[] value, final Transaction source, final byte[] sourceKey) {
        checked().putWithExpiryOf(key, value, source, sourceKey);
    }

    @Override
    default void requireLease(final long leaseId) {
        checked().requireLease(leaseId);
    }

    @Override
    default void putLeased(final byte[] key, final byte[] value, final long leaseId) {
        checked().putLeased(key, value, leaseId);
    }

    @Override
    default void delete(final byte[] key) {
        checked().delete(key);
    }

    @Override
    default void deleteRange(final byte[] from, final byte[] to) {
        checked().deleteRange(from, to);
    }

    @Override
    default long commitIndex() {
        return checked().commitIndex();
    }
}
