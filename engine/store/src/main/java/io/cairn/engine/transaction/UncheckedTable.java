package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.UncheckedView;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import static io.cairn.engine.transaction.ReadSet.valueOf;

/** The view of a {@link TransactionTable} whose reads are neither conditions nor kept. */
final class UncheckedTable implements TransactionView, UncheckedView<Transaction> {
    private final OptimisticTransaction transaction;
    private final Table table;
    private final TransactionTable checked;
    private final HiddenRanges hidden = new HiddenRanges();

    UncheckedTable(final OptimisticTransaction transaction, final Table table, final TransactionTable checked) {
        this.transaction = transaction;
        this.table = table;
        this.checked = checked;
    }

    @Override
    public TransactionTable checked() {
        return checked;
    }

    /** Index entries and locks stay checked, so that uniqueness and fences hold even if the application's wrapper hides this view. */
    @Override
    public Transaction table(final KeyValueTable other) {
        final TransactionTable found = transaction.table(other);
        return found.holdsIndexes() || found.holdsLocks() ? found : found.unchecked();
    }

    @Override
    public byte[] get(final byte[] key) {
        return isWritten(key) ? checked.get(key) : valueOf(transaction.source().unchecked().row(table, key));
    }

    @Override
    public Row getRow(final byte[] key) {
        return isWritten(key) ? checked.getRow(key) : transaction.source().unchecked().row(table, key.clone());
    }

    @Override
    public List<byte[]> multiGet(final List<byte[]> keys) {
        return readOneState(state -> multiGet(state, keys), own -> own.multiGet(keys));
    }

    private List<byte[]> multiGet(final Reads state, final List<byte[]> keys) {
        final List<byte[]> stored = keys.stream().filter(key -> !isWritten(key)).toList();
        final Iterator<Row> rows = stored.size() > 1 ? state.rows(table, stored).iterator() : Collections.emptyIterator();
        final List<byte[]> values = new ArrayList<>(keys.size());
        keys.forEach(key -> values.add(rows.hasNext() && !isWritten(key) ? valueOf(rows.next()) : get(key)));
        return values;
    }

    private boolean isWritten(final byte[] key) {
        transaction.checkActive();
        return checked.writes().contains(Objects.requireNonNull(key, "key"));
    }

    @Override
    public List<Entry> scan(final KeyRange range) {
        return readOneState(state -> iterate(range).from(state).toEntries(), own -> own.scan(range));
    }

    @Override
    public long count(final KeyRange range) {
        return readOneState(state -> count(state, range), own -> own.count(range));
    }

    private long count(final Reads state, final KeyRange range) {
        return checked.count(
            range, state, (part, count) -> { }, keys -> keys.isEmpty() ? 0 : state.rows(table, keys).stream().filter(Objects::nonNull).count());
    }

    /** If a write comes between the parts of a read, it is repeated in a transaction of its own. */
    private <T> T readOneState(final Function<Reads, T> read, final Function<Transaction, T> readAgain) {
        transaction.checkActive();
        final Reads state = transaction.source().unchecked();
        final T result = read.apply(state);
        if (state instanceof LiveReads live && !live.span().isOneVersion()) {
            return readTogether(own -> readAgain.apply(((TransactionTable)own).transaction().use(table)), () -> true);
        }
        return result;
    }

    @Override
    public TransactionRows iterate(final KeyRange range) {
        return new TransactionRows(transaction, table, range, checked.writes(), null, hidden);
    }

    @Override
    public <R> R readTogether(final Function<Transaction, R> reads, final BooleanSupplier maySkipLater) {
        return transaction.readBeside(reads, maySkipLater);
    }
}
