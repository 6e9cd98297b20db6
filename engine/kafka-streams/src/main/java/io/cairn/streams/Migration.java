package io.cairn.streams;

import org.apache.kafka.streams.KeyValue;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;

/**
 * Converts a store's existing tables to the layout that the application now requests.
 *
 * <p>Each table with another layout is copied and then dropped. A snapshot may be taken at any point of the migration: after a crash the table names
 * show what remains to be done, and copying an entry twice is harmless.
 */
final class Migration {
    private static final String LEGACY_ENTRIES_TABLE = "entries";
    private static final String LEGACY_SEGMENT_PREFIX = "time-";

    private final StorePages pages;
    private final Layout target;
    private final List<String> outdatedTables = new ArrayList<>();

    Migration(final StorePages pages, final Layout target) {
        this.pages = pages;
        this.target = target;
        pages.tableNames().stream().filter(table -> !isCurrent(table) && !table.endsWith(Layout.INDEX)).forEach(outdatedTables::add);
    }

    private boolean isCurrent(final String table) {
        return target.kind() == Layout.Kind.VERSIONED ? CairnVersionedStore.TABLES.contains(table) : target.equals(Layout.fromTableName(table));
    }

    boolean isNeeded() {
        return !outdatedTables.isEmpty();
    }

    /**
     * Returns a table's layout, or null if it belongs to another kind of store. Tables of version 1 are assumed to have the target's value format.
     */
    private Layout layoutOf(final String table) {
        final Layout named = Layout.fromTableName(table);
        if (named != null) {
            return named.kind() == target.kind() ? named : null;
        }
        final boolean isSameKind = switch (target.kind()) {
            case ENTRIES -> table.equals(LEGACY_ENTRIES_TABLE);
            case WINDOWS, SESSIONS -> table.startsWith(LEGACY_SEGMENT_PREFIX);
            case VERSIONED -> false;
        };
        return isSameKind ? new Layout(target.kind(), target.format(), Layout.Order.KEY, 0) : null;
    }

    /**
     * Returns the reason why the entries cannot be migrated, or null if they can.
     *
     * @param isRestorable true if the store has a changelog. Values of doubtful format are then restored instead of migrated.
     */
    String rejectionReason(final boolean isRestorable) {
        final FormatEvidence evidence = new FormatEvidence(target);
        for (final String table : outdatedTables) {
            final Layout source = layoutOf(table);
            if (source == null) {
                return "it was written by another kind of store";
            }
            if (source.format().compareTo(target.format()) > 0) {
                return "its values have the format " + name(source.format()) + ", which cannot be converted to " + name(target.format());
            }
            if (Layout.fromTableName(table) == null && target.format() != ValueFormat.PLAIN) {
                forEach(table, (key, value) -> evidence.add(value));
            }
        }
        return evidence.isRefuted() || isRestorable && !evidence.isConfirmed() ?
            "it does not record the format of its values, and they do not look like the format " + name(target.format()) : null;
    }

    private static String name(final ValueFormat format) {
        return format.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Copies each outdated table and then drops it.
     *
     * @param sink stores an entry in the target layout; it receives the key in changelog format.
     */
    void run(final BiConsumer<byte[], byte[]> sink) {
        for (final String table : outdatedTables) {
            final Layout source = layoutOf(table);
            forEach(table, (key, value) -> pages.restore(() -> sink.accept(source.changelogKey(key), target.upgrade(source.format(), value))));
            pages.restore(() -> {
                pages.drop(table);
                pages.drop(table + Layout.INDEX);
            });
        }
    }

    private void forEach(final String table, final BiConsumer<byte[], byte[]> action) {
        try (StoreIterator<byte[]> entries = StoreIterator.ofTable(pages, pages.table(table), KeyRange.ALL, false, key -> key)) {
            while (entries.hasNext()) {
                final KeyValue<byte[], byte[]> entry = entries.next();
                action.accept(entry.key, entry.value);
            }
        }
    }
}
