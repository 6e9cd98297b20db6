package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.CallWindow;
import io.cairn.engine.embedded.pinned.RangeQueries;
import io.cairn.fsm.ScanRange;
import org.agrona.ExpandableArrayBuffer;

import java.util.List;

/** Encodes the queries with which a table reads through the pipeline. */
final class ReadRequests {
    private static final int KEY = 0;
    private static final int TO = 1;
    private static final int PREFIX = 2;
    private static final int AFTER = 3;

    private ReadRequests() {
    }

    static Call.Request get(final int tableId, final byte[] key) {
        return out -> out.requests().get(tableId, out.wrap(KEY, key).buffer(), 0, key.length);
    }

    static Call.Request rows(final int tableId, final List<byte[]> keys) {
        return out -> out.client().getMany(tableId, keys);
    }

    static Call.Request scan(final int tableId, final KeyRange range) {
        return out -> out.requests().scan(tableId, toScanRange(out, range));
    }

    static Call.Request scanKeys(final int tableId, final KeyRange range, final int replyBytesMax) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        return encoded(query, RangeQueries.encodeScanKeys(query, tableId, range, replyBytesMax));
    }

    static Call.Request count(final int tableId, final KeyRange range, final long workMax) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        return encoded(query, RangeQueries.encodeCount(query, tableId, range, workMax));
    }

    static Call.Request estimate(final int tableId, final KeyRange range) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        return encoded(query, RangeQueries.encodeEstimate(query, tableId, range));
    }

    private static Call.Request encoded(final ExpandableArrayBuffer query, final int length) {
        return out -> out.requests().query(query, 0, length);
    }

    private static ScanRange toScanRange(final CallWindow out, final KeyRange range) {
        final ScanRange filled = out.range();
        filled.from().wrap(out.wrap(KEY, range.from()));
        filled.to().wrap(out.wrap(TO, range.to()));
        filled.prefix().wrap(out.wrap(PREFIX, range.prefix()));
        filled.startAfter().wrap(out.wrap(AFTER, range.after()));
        return filled.reverse(range.isReversed()).rowsMax(range.limit());
    }
}
