package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.pinned.LeadingRows;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.KeyValueReplies;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks for a row for each key, which is null if the key is absent.
 *
 * @param keys the caller must not modify them afterwards.
 * @param from the position of the first key to read.
 */
record MultiGet(List<byte[]> keys, int from) implements RowsQuery {
    /** Reads a value or null for each key, all from one state. */
    static CompletableFuture<List<byte[]>> values(final TableReads table, final List<byte[]> keys) {
        final List<Row> rows = table.liveRows(keys, new ReadSpan());
        if (rows != null) {
            return table.calls.result(table.isBlocking, valuesOf(rows));
        }
        return OneStateRead.read(table, new MultiGet(keys.stream().map(byte[]::clone).toList(), 0)).thenApply(MultiGet::valuesOf);
    }

    private static List<byte[]> valuesOf(final List<Row> rows) {
        return Arrays.asList(rows.stream().map(row -> row == null ? null : row.value()).toArray(byte[][]::new));
    }

    private List<byte[]> asked() {
        return LeadingRows.firstQuery(keys.subList(from, keys.size()));
    }

    private Part partOf(final List<Row> rows) {
        return new Part(rows, from + rows.size() == keys.size() ? null : new MultiGet(keys, from + rows.size()));
    }

    @Override
    public CompletableFuture<Part> firstPart(final TableReads table, final ReadSpan span) {
        return table.queryRows(asked(), (status, index, answer) -> {
            span.add(index);
            return decode(answer);
        });
    }

    @Override
    public Part firstPart(final PinnedReads pinned, final int tableId) {
        return partOf(LeadingRows.read(pinned, tableId, asked()));
    }

    @Override
    public Call.Request request(final TableReads table) {
        return ReadRequests.rows(table.id, asked());
    }

    @Override
    public Part decode(final KeyValueReplies answer) {
        return partOf(LeadingRows.decode(asked(), answer));
    }
}
