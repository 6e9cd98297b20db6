package io.cairn.engine;

import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.TypedTable;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.CommandChanges;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Decodes the commands of a {@link ChangeStream} into key-value changes:
 *
 * <pre>{@code
 * stream.poll(new KeyValueChanges(change -> System.out.println(change.kind() + " " + new String(change.key(), UTF_8))), 1_000);
 * stream.poll(KeyValueChanges.of(users, cache::put, cache::remove, cache.keySet()::removeIf), 1_000);
 * }</pre>
 *
 * <p>A batch produces one change per operation, all with the same index. Commands that changed nothing, such as a put whose condition failed, produce
 * none. A key whose time to live or lease has ended is reported as {@link KeyValueChange.Kind#EXPIRE}. Not thread-safe.
 */
public final class KeyValueChanges implements ChangeStream.Handler {
    /** A table id that matches every table. */
    public static final int ALL_TABLES = CommandChanges.NO_TABLE;

    private final CommandChanges changes = new CommandChanges();
    private final Bytes prefix = new Bytes();
    private final int tableId;
    private final Consumer<KeyValueChange> consumer;
    private final Bytes commandBytes = new Bytes();
    private final Bytes detailBytes = new Bytes();
    private final List<KeyValueChange> decoded = new ArrayList<>();
    private long detailsIndex;

    /** Creates a handler that passes every change to the consumer. */
    public KeyValueChanges(final Consumer<KeyValueChange> consumer) {
        this(ALL_TABLES, new byte[0], consumer);
    }

    /**
     * Creates a handler that passes on only changes to matching keys, and changes to a table as a whole.
     *
     * @param tableId a table id, or {@link #ALL_TABLES}.
     * @param keyPrefix the prefix to match; empty for all keys.
     */
    public KeyValueChanges(final int tableId, final byte[] keyPrefix, final Consumer<KeyValueChange> consumer) {
        this.tableId = tableId;
        this.consumer = consumer;
        prefix.wrap(new UnsafeBuffer(keyPrefix.clone()), 0, keyPrefix.length);
    }

    /** Returns a handler that passes all changes of a typed table to a listener, including the keys that expire. */
    public static <K, V> KeyValueChanges of(final TypedTable<K, V> table, final TypedTable.Listener<K, V> listener) {
        return new KeyValueChanges(table.raw().id(), new byte[0], table.watch(listener));
    }

    /**
     * Like {@link #of(TypedTable, TypedTable.Listener)}, with a function for each kind of change. An increment throws, because the log does not hold
     * the sum; use a listener for a table that has them.
     *
     * <pre>{@code
     * stream.poll(KeyValueChanges.of(users, cache::put, cache::remove, cache.keySet()::removeIf), 1_000);
     * }</pre>
     *
     * @param onDelete gets each key that is deleted or has expired.
     * @param onDeleteRange gets a test for the keys that a range delete, or the drop of the table, has removed.
     */
    public static <K, V> KeyValueChanges of(
        final TypedTable<K, V> table, final BiConsumer<K, V> onPut, final Consumer<K> onDelete, final Consumer<Predicate<K>> onDeleteRange) {
        return of(table, new TypedTable.Listener<>() {
            @Override
            public void onPut(final K key, final V value, final KeyValueChange change) {
                onPut.accept(key, value);
            }

            @Override
            public void onDelete(final K key, final KeyValueChange change) {
                onDelete.accept(key);
            }

            @Override
            public void onDeleteRange(final Predicate<K> isDeleted, final KeyValueChange change) {
                onDeleteRange.accept(isDeleted);
            }
        });
    }

    int tableId() {
        return tableId;
    }

    @Override
    public boolean wantsDetails() {
        return true;
    }

    @Override
    public void onDetails(final long index, final long timestampMs, final DirectBuffer details, final int offset, final int length) {
        detailsIndex = index;
        changes.wrap(commandBytes.clear(), detailBytes.wrap(details, offset, length));
        deliver(index, timestampMs, true);
    }

    @Override
    public void onChange(
        final long index, final long term, final long timestampMs, final DirectBuffer command, final int offset, final int length) {
        changes.wrap(commandBytes.wrap(command, offset, length), index == detailsIndex ? detailBytes : detailBytes.clear());
        detailsIndex = 0;
        deliver(index, timestampMs, false);
    }

    /** Copies all changes before calling the consumer, because the consumer may close the engine, which unmaps the command's buffer. */
    private void deliver(final long index, final long timestampMs, final boolean withExpired) {
        try {
            while (changes.next()) {
                if ((withExpired || changes.kind() != CommandChanges.Kind.EXPIRE) && changes.concerns(tableId, prefix)) {
                    decoded.add(new KeyValueChange(
                        index, timestampMs, KeyValueChange.Kind.valueOf(changes.kind().name()), changes.tableId(), changes.key().toArray(),
                        changes.value().toArray(), changes.number()));
                }
            }
            decoded.forEach(consumer);
        } finally {
            decoded.clear();
        }
    }
}
