package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.KeyValueReplies;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Asks for rows of one table, which may be too many for one reply. Immutable. Equal queries ask for the same rows. */
sealed interface RowsQuery permits MultiGet, RangeScan {
    /**
     * The leading rows of a query, from one state.
     *
     * @param rest asks for the other rows; null if there are none.
     */
    record Part(List<Row> rows, RowsQuery rest) {
    }

    /** Reads the first part from the live state, and records its version in the span. */
    CompletableFuture<Part> firstPart(TableReads table, ReadSpan span);

    Part firstPart(PinnedReads pinned, int tableId);

    /** Returns the request for the first part, whose reply is for {@link #decode}. */
    Call.Request request(TableReads table);

    Part decode(KeyValueReplies answer);

    /** Reads all parts, one after the other. */
    default List<Row> allRows(final Function<RowsQuery, Part> reader) {
        final List<Row> rows = new ArrayList<>();
        for (RowsQuery next = this; next != null;) {
            final Part part = reader.apply(next);
            rows.addAll(part.rows());
            next = part.rest();
        }
        return rows;
    }

    default List<Row> allRows(final PinnedReads pinned, final int tableId) {
        return allRows(query -> query.firstPart(pinned, tableId));
    }
}
