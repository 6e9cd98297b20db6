package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.SizeEstimate;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.codec.EstimateSizeEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.codec.ScanKeysEncoder;
import org.agrona.ExpandableArrayBuffer;

/** Encodes the queries for the keys and for the size of a range, at offset 0. Each method returns the query's length. */
public final class RangeQueries {
    private RangeQueries() {
    }

    /** The query has the fields of a scan, under another template id. */
    public static int encodeScanKeys(final ExpandableArrayBuffer query, final int tableId, final KeyRange range, final int bytesMax) {
        final int length = VersionRows.encodeScan(query, tableId, range, bytesMax);
        new MessageHeaderEncoder().wrap(query, 0).templateId(ScanKeysEncoder.TEMPLATE_ID);
        return length;
    }

    public static int encodeEstimate(final ExpandableArrayBuffer query, final int tableId, final KeyRange range) {
        final KeyBounds bounds = KeyBounds.of(range).shortened();
        final EstimateSizeEncoder encoder = new EstimateSizeEncoder().wrapAndApplyHeader(query, 0, new MessageHeaderEncoder()).tableId(tableId)
            .putFromKey(bounds.low(), 0, bounds.low().length).putToKey(bounds.high(), 0, bounds.high().length);
        return MessageHeaderEncoder.ENCODED_LENGTH + encoder.encodedLength();
    }

    /** Decodes the reply, and scales it down to the range's limit. */
    public static SizeEstimate decodeEstimate(final KeyValueReplies answer, final KeyRange range) {
        final long rows = answer.number();
        final long bytes = answer.estimatedBytes();
        return range.limit() == KeyRange.UNLIMITED || rows <= range.limit() ? new SizeEstimate(rows, bytes) :
            new SizeEstimate(range.limit(), Math.round((double)bytes / rows * range.limit()));
    }
}
