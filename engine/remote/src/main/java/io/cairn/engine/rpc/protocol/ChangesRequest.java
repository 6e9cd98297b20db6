package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.ChangesRequestDecoder;
import io.cairn.engine.codec.admin.ChangesRequestEncoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.gateway.AdminHandler;
import io.cairn.fsm.command.CommandChanges;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A client's request for the committed commands from an index on. Each request is self-contained, so the next one may go to another member.
 *
 * @param waitMs how long the member may wait for new entries before it replies.
 * @param tableId the table to watch, or {@link CommandChanges#NO_TABLE} for all commands of any state machine.
 * @param prefix the key prefix to watch, or empty for all keys.
 * @param flags a combination of the flag constants and {@link Compatibility#WATCH_FLAGS}. Their second byte follows the filters, unless it is 0.
 * @param filters the filters of several watches that share this request, all covered by the table and prefix. Each is appended to the message as an
 *     i32 table id, an i32 length and the prefix.
 */
public record ChangesRequest(long fromIndex, int waitMs, int tableId, byte[] prefix, int flags, List<KeyFilter> filters) {
    /** Flag: the client wants the details of entries. */
    public static final int DETAILS = 2;
    /**
     * Flag: instead of entries, the client wants the index and term of an applied entry that a quorum has confirmed to cover all acknowledged writes.
     */
    public static final int POSITION = 2 << Byte.SIZE;
    /**
     * Flag: the member may send {@link ChangesReply#PUSHED} replies before the last one, until they add up to {@link #replyBytes} or the wait ends.
     */
    public static final int STANDING = 4 << Byte.SIZE;

    /** The bits of the first byte from here up hold the base-2 logarithm of the reply length that the client can buffer, or 0 for no preference. */
    private static final int LENGTH_SHIFT = 3;
    private static final int REPLY_BYTES_MIN = 4 << 10;
    private static final int REPLY_BYTES_DEFAULT = 256 << 10;
    private static final int REPLY_BYTES_MAX = 2 << 20;
    private static final int SCRATCH_LENGTH = 256;

    /**
     * Creates a request for everything that any of the filters selects.
     *
     * @param filters one or more filters.
     * @param bytesMax the maximum message length. If the filters do not fit, only one broader filter that covers them all is sent.
     */
    public static ChangesRequest of(final long fromIndex, final int waitMs, final int flags, final Set<KeyFilter> filters, final int bytesMax) {
        final KeyFilter cover = filters.stream().reduce(KeyFilter::union).orElseThrow();
        final long length = SCRATCH_LENGTH + cover.prefix().length +
            filters.stream().mapToLong(each -> 2 * Integer.BYTES + each.prefix().length).sum();
        final boolean isListed = !filters.contains(cover) && length <= Math.min(bytesMax, AdminHandler.REQUEST_BYTES_MAX);
        return new ChangesRequest(fromIndex, waitMs, cover.tableId(), cover.prefix(), flags, isListed ? List.copyOf(filters) : List.of());
    }

    /** Returns the filters of which an entry must match one. */
    public List<KeyFilter> selection() {
        return filters.isEmpty() ? List.of(new KeyFilter(tableId, prefix)) : filters;
    }

    /** Returns true if the request filters by table or key. */
    public boolean isSelective() {
        return tableId != CommandChanges.NO_TABLE || prefix.length > 0 || !filters.isEmpty();
    }

    /** Returns true if the request selects only events. One that is not selective gets them too, with the details. */
    public boolean isForEvents() {
        return tableId == KeyFilter.EVENTS;
    }

    /** Returns the flags that ask for replies of about this length. */
    public static int flagsOfReplyBytes(final long bytes) {
        return Long.numberOfTrailingZeros(Long.highestOneBit(Math.max(REPLY_BYTES_MIN, Math.min(REPLY_BYTES_MAX, bytes)))) << LENGTH_SHIFT;
    }

    /** Returns the length in bytes after which no more entries are added to a reply. */
    public int replyBytes() {
        final int logarithm = (flags & 0xFF) >>> LENGTH_SHIFT;
        return logarithm == 0 ? REPLY_BYTES_DEFAULT : (int)Math.min(REPLY_BYTES_MAX, 1L << logarithm);
    }

    public boolean has(final int flag) {
        return (flags & flag) != 0;
    }

    public byte[] encode() {
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + prefix.length);
        final ChangesRequestEncoder encoder = new ChangesRequestEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.fromIndex(fromIndex).waitMs(waitMs).tableId(tableId).flags((short)(flags & 0xFF)).putPrefix(prefix, 0, prefix.length);
        int at = encoder.limit();
        for (final KeyFilter filter : filters) {
            buffer.putInt(at, filter.tableId(), LITTLE_ENDIAN);
            buffer.putInt(at + Integer.BYTES, filter.prefix().length, LITTLE_ENDIAN);
            buffer.putBytes(at + 2 * Integer.BYTES, filter.prefix());
            at += 2 * Integer.BYTES + filter.prefix().length;
        }
        if (flags >>> Byte.SIZE != 0) {
            buffer.putByte(at++, (byte)(flags >>> Byte.SIZE));
        }
        return AdminFrames.copy(buffer, at);
    }

    /** Decodes a request. Returns null if the bytes are not a valid request. */
    public static ChangesRequest decode(final DirectBuffer buffer, final int offset, final int length) {
        final UnsafeBuffer bytes = new UnsafeBuffer(buffer, offset, length);
        return AdminFrames.decode(bytes, ChangesRequestDecoder.TEMPLATE_ID, ChangesRequestDecoder.BLOCK_LENGTH, header -> {
            final ChangesRequestDecoder decoder = new ChangesRequestDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final int prefixAt = decoder.limit() + ChangesRequestDecoder.prefixHeaderLength();
            if (prefixAt > length || decoder.prefixLength() > length - prefixAt || decoder.fromIndex() < 1 || decoder.waitMs() < 0) {
                return null;
            }
            final byte[] prefix = new byte[decoder.prefixLength()];
            decoder.getPrefix(prefix, 0, prefix.length);
            final ByteBuffer rest = ByteBuffer.wrap(AdminFrames.copy(bytes, length)).order(LITTLE_ENDIAN).position(decoder.limit());
            final List<KeyFilter> filters = new ArrayList<>();
            while (rest.remaining() >= Integer.BYTES) {
                filters.add(new KeyFilter(rest.getInt(), AdminFrames.bytes(rest)));
            }
            final int moreFlags = rest.hasRemaining() ? (rest.get() & 0xFF) << Byte.SIZE : 0;
            return new ChangesRequest(decoder.fromIndex(), decoder.waitMs(), decoder.tableId(), prefix, decoder.flags() | moreFlags, filters);
        });
    }
}
