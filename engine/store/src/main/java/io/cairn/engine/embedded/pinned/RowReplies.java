package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;

import java.util.ArrayList;
import java.util.List;

/** Decodes the replies to a get and a scan, of the live state or of a pinned version. */
public final class RowReplies {
    private RowReplies() {
    }

    /** Decodes the reply to a get. Returns null if the key is absent. */
    public static Row row(final byte[] key, final int status, final KeyValueReplies answer) {
        return status == ApplyStatus.NOT_FOUND ? null : new Row(key, answer.value(new Bytes()).toArray(), answer.expiryMs());
    }

    public static Page page(final KeyValueReplies answer) {
        final Bytes bytes = new Bytes();
        final List<Row> rows = new ArrayList<>(answer.rows());
        while (answer.nextRow()) {
            rows.add(new Row(answer.rowKey(bytes).toArray(), answer.rowValue(bytes).toArray(), answer.rowExpiryMs()));
        }
        return new Page(rows, answer.hasMore());
    }
}
