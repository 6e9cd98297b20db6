package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.SizeEstimate;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.codec.CountRangeEncoder;
import io.cairn.fsm.codec.EstimateSizeEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.codec.ScanKeysEncoder;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.Arrays;

/** Encodes the queries for the keys, the count and the size of a range, at offset 0. Each encoder returns the query's length. */
public final class RangeQueries {
    private RangeQueries() {
    }

    /** The query has the fields of a scan, under another template id. */
    public static int encodeScanKeys(final ExpandableArrayBuffer query, final int tableId, final KeyRange range, final int bytesMax) {
        final int length = encodeScan(query, tableId, range, bytesMax);
        new MessageHeaderEncoder().wrap(query, 0).templateId(ScanKeysEncoder.TEMPLATE_ID);
        return length;
    }

    /** Returns the range that holds only a key, which must be valid. */
    public static KeyRange only(final byte[] key) {
        return KeyRange.all().from(key).through(key);
    }

    public static boolean isUnbounded(final KeyRange range) {
        return range == KeyRange.all() || range.prefix().length + range.from().length + range.to().length + range.after().length == 0;
    }

    /**
     * Encodes a count that ignores the range's limit. That of a whole table is the query that every release knows.
     *
     * @param workMax beyond this many expired keys or pages, the query is declined; {@link Long#MAX_VALUE} for never.
     */
    public static int encodeCount(final ExpandableArrayBuffer query, final int tableId, final KeyRange range, final long workMax) {
        if (isUnbounded(range)) {
            final int length = new KeyValueCommands().encodeCount(query, 0, tableId);
            query.putInt(length, (int)workMax, ByteOrder.LITTLE_ENDIAN);
            return workMax == Long.MAX_VALUE ? length : length + Integer.BYTES;
        }
        final KeyBounds bounds = KeyBounds.of(range).shortened();
        final CountRangeEncoder encoder = new CountRangeEncoder().wrapAndApplyHeader(query, 0, new MessageHeaderEncoder()).tableId(tableId)
            .workMax(workMax).putFromKey(bounds.low(), 0, bounds.low().length).putToKey(bounds.high(), 0, bounds.high().length);
        return MessageHeaderEncoder.ENCODED_LENGTH + encoder.encodedLength();
    }

    /** Caps a count at the range's limit. */
    public static long limited(final long count, final KeyRange range) {
        return range.limit() == KeyRange.UNLIMITED ? count : Math.min(count, range.limit());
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

    /** Encodes a scan query at offset 0 and returns its length. */
    static int encodeScan(final ExpandableArrayBuffer query, final int tableId, final KeyRange part) {
        return encodeScan(query, tableId, part, 0);
    }

    /** @param bytesMax the longest reply that the reader can take; 0 for any. */
    static int encodeScan(final ExpandableArrayBuffer query, final int tableId, final KeyRange part, final int bytesMax) {
        final ScanRange scan = new ScanRange().reverse(part.isReversed()).rowsMax(part.limit()).bytesMax(bytesMax);
        wrap(scan.prefix(), part.prefix());
        wrap(scan.from(), part.from());
        wrap(scan.to(), part.to());
        wrap(scan.startAfter(), part.after());
        return new KeyValueCommands().encodeScan(query, 0, tableId, scan);
    }

    static byte[] scan(final int tableId, final KeyRange part, final boolean withValues) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final int length = withValues ? encodeScan(query, tableId, part) : encodeScanKeys(query, tableId, part, 0);
        return Arrays.copyOf(query.byteArray(), length);
    }

    private static void wrap(final Bytes bound, final byte[] value) {
        bound.wrap(new UnsafeBuffer(value), 0, value.length);
    }
}
