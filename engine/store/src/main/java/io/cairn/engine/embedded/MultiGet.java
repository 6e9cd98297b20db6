package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.pinned.LeadingRows;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.KeyValueReplies;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks for a row for each key, which is null if the key is absent.
 *
 * @param keys the caller must not modify them afterwards.
 * @param from the position of the first key to read.
 */
record MultiGet(List<byte[]> keys, int from) implements RowsQuery {
    private List<byte[]> asked() {
        return LeadingRows.firstQuery(keys.subList(from, keys.size()));
    }

    private Part partOf(final List<Row> rows) {
        return new Part(rows, from + rows.size() == keys.size() ? null : new MultiGet(keys, from + rows.size()));
    }

    @Override
    public CompletableFuture<Part> firstPart(final EmbeddedTable table, final ReadSpan span) {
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
    public Call.Request request(final EmbeddedTable table) {
        return table.rowsRequest(asked());
    }

    @Override
    public Part decode(final KeyValueReplies answer) {
        return partOf(LeadingRows.decode(asked(), answer));
    }
}
