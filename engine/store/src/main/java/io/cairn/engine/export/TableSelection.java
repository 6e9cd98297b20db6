package io.cairn.engine.export;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.fsm.ApplyStatus;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The tables that an export or import copies. Immutable. */
public final class TableSelection {
    public static final TableSelection ALL = new TableSelection(Set.of());

    private static final int SHOWN_NAMES_MAX = 10;

    /** Empty for all tables. */
    private final Set<String> names;

    private TableSelection(final Set<String> names) {
        this.names = names;
    }

    /** @throws IllegalArgumentException if there is no name, or that of one of Cairn's own tables. */
    public static TableSelection of(final Collection<String> names) {
        if (names.isEmpty()) {
            throw new IllegalArgumentException("no table is selected; name at least one");
        }
        for (final String name : List.copyOf(names)) {
            if (OwnTables.contains(name)) {
                throw new IllegalArgumentException("table '" + name + "' is Cairn's own; select your tables, whose codecs are copied with them");
            }
        }
        return new TableSelection(new LinkedHashSet<>(names));
    }

    private boolean isAll() {
        return names.isEmpty();
    }

    boolean includes(final String name) {
        return isAll() || names.contains(name);
    }

    /**
     * Throws {@code UNKNOWN_TABLE} unless every selected table is one of these.
     *
     * @param source what holds the tables, for the message.
     */
    void requireAmong(final Collection<String> tables, final String source) {
        final List<String> missing = names.stream().filter(name -> !tables.contains(name)).toList();
        if (!missing.isEmpty()) {
            throw new KeyValueException(ApplyStatus.UNKNOWN_TABLE, source + " has no table " + quote(missing) + "; choose from " +
                quote(tables.stream().filter(name -> !OwnTables.contains(name)).toList()));
        }
    }

    private static String quote(final List<String> tables) {
        final int shown = Math.min(tables.size(), SHOWN_NAMES_MAX);
        return "'" + String.join("', '", tables.subList(0, shown)) + "'" + (shown < tables.size() ? " and " + (tables.size() - shown) + " more" : "");
    }
}
