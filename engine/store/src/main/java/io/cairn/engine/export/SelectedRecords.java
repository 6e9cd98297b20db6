package io.cairn.engine.export;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Passes on the records of the selected tables, and their rows in the table of codecs. Exports and imports both select through it, so it makes no
 * difference which of them does. Not thread-safe.
 */
public final class SelectedRecords implements ExportReader.Visitor {
    private final TableSelection selection;
    private final ExportReader.Visitor target;
    private final Runnable onRow;
    private final List<String> seenTables = new ArrayList<>();
    private boolean isInCodecs;
    /** Whether the target has been given the current table. Unless all are selected, it gets that of the codecs with the first selected row. */
    private boolean isPassedOn;
    private int tables;
    private long rows;

    /** @param onRow called for each row, selected or not; may throw to abort. */
    public SelectedRecords(final TableSelection selection, final ExportReader.Visitor target, final Runnable onRow) {
        this.selection = selection;
        this.target = target;
        this.onRow = onRow;
    }

    /** Reads a whole export, and returns its number of rows, selected or not. Throws {@code UNKNOWN_TABLE} if it lacks a selected table. */
    public long readAll(final ExportReader reader) throws IOException {
        final long count = reader.read(this);
        selection.requireAmong(seenTables, "the export");
        return count;
    }

    @Override
    public void onTable(final String name) {
        seenTables.add(name);
        isInCodecs = KeyValueStore.CODECS_TABLE.equals(name);
        isPassedOn = false;
        if (selection.includes(name)) {
            passOn(name);
        }
    }

    private void passOn(final String name) {
        target.onTable(name);
        isPassedOn = true;
        tables++;
    }

    @Override
    public void onRow(final Row row) {
        onRow.run();
        if (isInCodecs ? selection.includes(new String(row.key(), StandardCharsets.UTF_8)) : isPassedOn) {
            if (!isPassedOn) {
                passOn(KeyValueStore.CODECS_TABLE);
            }
            target.onRow(row);
            rows++;
        }
    }

    /** Returns the number of tables that were passed on. */
    int tables() {
        return tables;
    }

    /** Returns the number of rows that were passed on. */
    public long rows() {
        return rows;
    }
}
