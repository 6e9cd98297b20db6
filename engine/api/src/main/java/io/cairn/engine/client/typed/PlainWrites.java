package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.Limits;
import io.cairn.fsm.lease.LeaseRules;

import java.time.Duration;
import java.util.Iterator;

/** Writes to a table without indexes. */
public record PlainWrites(KeyValueTable table) implements RowWrites {
    /** Long enough that a row cannot expire between its put and the read of its expiry. */
    private static final Duration PROBE_TIME_TO_LIVE = Duration.ofDays(1);

    @Override
    public long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        return TimeToLive.NONE.equals(timeToLive) ? table.put(key, value) : table.put(key, value, timeToLive);
    }

    @Override
    public boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        return expected == null ? table.putIfAbsent(key, value, timeToLive) : table.compareAndSet(key, expected, value, timeToLive);
    }

    @Override
    public boolean compareAndDelete(final byte[] key, final byte[] expected) {
        return table.store().write(new WriteBatch().ifEqual(table.id(), key, expected).delete(table.id(), key)).isApplied();
    }

    @Override
    public boolean delete(final byte[] key) {
        return table.delete(key);
    }

    @Override
    public long increment(final byte[] key, final long delta) {
        return table.increment(key, delta);
    }

    @Override
    public long deleteRange(final KeyRange range) {
        return table.deleteRange(range.lowerBound(), range.end(), range.rowsMax()).removed();
    }

    @Override
    public void putAll(final Iterator<Row> rows, final Duration timeToLive) {
        final KeyValueStore store = table.store();
        final WriteBatch batch = new WriteBatch();
        new BatchSize(Limits.BATCH_OPERATIONS_MAX).writeAll(rows, part -> {
            batch.clear();
            for (final Row row : part) {
                if (row.expiryMs() == Long.MAX_VALUE) {
                    batch.put(table.id(), row.key(), row.value(), timeToLive);
                } else if (LeaseRules.isId(row.expiryMs())) {
                    // Without its lease, nothing would ever remove the key.
                    batch.putLeased(table.id(), row.key(), row.value(), row.expiryMs());
                } else {
                    batch.putUntil(table.id(), row.key(), row.value(), row.expiryMs());
                }
            }
            try {
                if (!store.write(batch).isApplied()) {
                    throw new LeaseLostException("table '" + table.name() + "' was given a row of a lease that has ended, or is another store's; " +
                        "leave out the rows that have a Leases.leaseOf(row), or give them another expiry");
                }
            } catch (final KeyValueException ex) {
                if (ex.status() != ReplyStatus.TOO_LARGE || part.size() > 1 || LeaseRules.isId(part.get(0).expiryMs())) {
                    throw ex;
                }
                putAlone(part.get(0), timeToLive);
            }
        });
    }

    /** Writes a row that may fit into a put, although it does not fit into a batch, whose encoding is a few bytes longer. */
    private void putAlone(final Row row, final Duration timeToLive) {
        if (row.expiryMs() == Long.MAX_VALUE) {
            put(row.key(), row.value(), timeToLive);
        } else {
            putUntil(row.key(), row.value(), row.expiryMs());
        }
    }

    /** A put takes only a time to live, so a first put finds the log time. The row expires late by the time between the two puts, and never early. */
    private void putUntil(final byte[] key, final byte[] value, final long expiryMs) {
        table.put(key, value, PROBE_TIME_TO_LIVE);
        final Row probe = table.getRow(key);
        if (probe == null || probe.expiryMs() == Long.MAX_VALUE) {
            // Another client has deleted or replaced the row since, and its write is the later one.
            return;
        }
        final long remainingMs = expiryMs - (probe.expiryMs() - PROBE_TIME_TO_LIVE.toMillis());
        if (remainingMs > 0) {
            table.put(key, value, Duration.ofMillis(remainingMs));
        } else {
            table.delete(key);
        }
    }

    @Override
    public Transaction in(final Transaction transaction) {
        return transaction.table(table);
    }
}
