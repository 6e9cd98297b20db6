package io.cairn.engine.versions;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/** Reads the tables and rows of one pinned state, a page at a time. */
public final class VersionScan {
    /** The list of tables has no paging, but the reply buffer of a {@link ViewVersion#local} version doubles with each query until it fits. */
    private static final int LIST_ATTEMPTS_MAX = 8;

    private VersionScan() {
    }

    public static byte[] listTablesQuery() {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final int length = new KeyValueCommands().encodeListTables(query, 0, 0);
        return Arrays.copyOf(query.byteArray(), length);
    }

    /** Returns the table ids by name, with the default table first and the others in creation order. */
    public static Map<String, Integer> tables(final Version version) {
        KeyValueReplies reply = query(version, listTablesQuery());
        for (int attempt = 1; reply.hasMore() && attempt < LIST_ATTEMPTS_MAX; attempt++) {
            reply = query(version, listTablesQuery());
        }
        if (reply.hasMore()) {
            throw new KeyValueException(ApplyStatus.REPLY_TOO_LONG);
        }
        final Map<String, Integer> tables = new LinkedHashMap<>();
        while (reply.nextRow()) {
            tables.put(new String(reply.rowKey(new Bytes()).toArray(), StandardCharsets.US_ASCII), reply.rowTableId());
        }
        return tables;
    }

    /**
     * Scans a range of a table page by page.
     *
     * @param range the range to scan. This method advances its start as it reads.
     * @param rows receives each row, and returns false to stop the scan.
     */
    public static void rows(final Version version, final int tableId, final ScanRange range, final Predicate<Row> rows) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final Bytes field = new Bytes();
        KeyValueReplies page;
        do {
            final int length = new KeyValueCommands().encodeScan(query, 0, tableId, range);
            page = query(version, Arrays.copyOf(query.byteArray(), length));
            while (page.nextRow()) {
                final byte[] key = page.rowKey(field).toArray();
                if (!rows.test(new Row(key, page.rowValue(field).toArray(), page.rowExpiryMs()))) {
                    return;
                }
                range.startAfter().wrap(new UnsafeBuffer(key), 0, key.length);
            }
        } while (page.hasMore());
    }

    /** Runs the query, and throws {@link KeyValueException} unless its status is OK. */
    public static KeyValueReplies query(final Version version, final byte[] query) {
        final DirectBuffer body = body(version, query);
        return new KeyValueReplies().wrap(body, 0, body.capacity());
    }

    /** Like {@link #query}, but returns a copy of the reply's bytes. */
    public static byte[] bytes(final Version version, final byte[] query) {
        final DirectBuffer body = body(version, query);
        final byte[] bytes = new byte[body.capacity()];
        body.getBytes(0, bytes);
        return bytes;
    }

    private static DirectBuffer body(final Version version, final byte[] query) {
        final Version.Answer answer = version.query(query);
        if (answer.status() != ApplyStatus.OK) {
            throw new KeyValueException(answer.status());
        }
        return answer.body();
    }
}
