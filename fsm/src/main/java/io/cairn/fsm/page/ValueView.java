package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * A reusable flyweight for reading a value in its tree. An inline value is exposed as one piece, and a larger value as a sequence of pieces of at
 * most one page each. If the arena has a page cache, the pieces are copies, because pages may be evicted at any time.
 *
 * <p>A view is valid until its live tree is modified or its pin is released. It must not be the source of a write to the same tree. Not thread-safe.
 */
public final class ValueView {
    /** The minimum number of bytes that {@link #head()} exposes, unless the current piece is shorter. */
    public static final int HEAD_LENGTH = 48;

    private final UnsafeBuffer piece = new UnsafeBuffer(0, 0);
    private byte[] copy;
    private PageArena arena;
    private int length;
    /** The value field of the slot (see {@link LeafValues}). The next two fields locate the value's inline bytes. */
    private int field;
    private int leafId;
    private int inlineOffset;
    private int nextPageId = NULL_PAGE;
    /** The number of trailing bytes of a split value, stored in the leaf, that {@link #nextPiece()} has not returned yet. */
    private int tailLength;
    /**
     * The page that holds the current piece. With a page cache, {@code piece} may contain only the first bytes until {@link #piece()} copies the
     * rest.
     */
    private int piecePageId;
    private int pieceOffset;
    private int pieceLength;
    /** The bytes of the overflow pages that {@link #nextPiece()} has returned, and the window for reading further ones ahead. */
    private int pagedPosition;
    private int window;

    /** Returns the total length of the value in bytes. */
    public int length() {
        return length;
    }

    /** Returns true if the value is stored entirely in its leaf, and so consists of a single piece. */
    public boolean isInline() {
        return field >= 0;
    }

    /**
     * Returns a buffer that contains exactly the current piece. After a lookup this is the first piece, which for an inline value is the entire
     * value.
     */
    public DirectBuffer piece() {
        if (piece.capacity() < pieceLength) {
            final int guard = arena.enter();
            try {
                copyPiece(arena.address(piecePageId) + pieceOffset, pieceLength);
            } finally {
                arena.exit(guard);
            }
        }
        return piece;
    }

    /**
     * Returns at least the first {@link #HEAD_LENGTH} bytes of the current piece, or all of a shorter piece. This is cheaper than {@link #piece()}.
     */
    public DirectBuffer head() {
        return piece;
    }

    /** Advances to the next piece of the value. Returns false if there are no more pieces. */
    public boolean nextPiece() {
        if (nextPageId == NULL_PAGE && tailLength == 0) {
            return false;
        }
        final int guard = arena.enter();
        try {
            if (nextPageId == NULL_PAGE) {
                final long leaf = arena.address(leafId);
                setPiece(leaf, leaf + inlineOffset + LeafValues.SPLIT_HEADER_LENGTH, tailLength);
                tailLength = 0;
            } else {
                if (pagedPosition > 0) {
                    final long pagesLeft = OverflowPages.pages(arena.pageSize(), length - tailLength - pagedPosition);
                    window = OverflowPages.readAhead(arena.memory(), piecePageId, nextPageId, pagesLeft, window);
                }
                final long page = arena.address(nextPageId);
                final long address = page + PageDescriptor.HEADER_LENGTH + LeafValues.pagedOffset(field, arena.pageSize());
                setPiece(page, address, Math.min(PageDescriptor.overflowLength(page), length - tailLength));
                nextPageId = PageDescriptor.overflowNext(page);
                pagedPosition += pieceLength;
            }
            return true;
        } finally {
            arena.exit(guard);
        }
    }

    /**
     * Copies up to {@code count} bytes of the value, starting at offset {@code from}, regardless of the current piece.
     *
     * @return the number of bytes copied, which is less than {@code count} if the value ends first.
     */
    public int copyTo(final int from, final MutableDirectBuffer dst, final int dstOffset, final int count) {
        if (from < 0 || from > length || count < 0) {
            throw new IndexOutOfBoundsException("from " + from + " count " + count + " of a value of " + length + " bytes");
        }
        final int copied = Math.min(count, length - from);
        dst.boundsCheck(dstOffset, copied);
        final long address = dst.addressOffset() + dstOffset;
        final int firstPageId;
        final int fromRest;
        final int guard = arena.enter();
        try {
            final long inline = arena.address(leafId) + inlineOffset;
            if (isInline()) {
                Bytes.copy(null, inline + from, dst.byteArray(), address, copied);
                return copied;
            }
            if (copied < LongValue.LENGTH_MIN) {
                return LeafValues.read(arena, field, inline, from, dst.byteArray(), address, copied);
            }
            firstPageId = LeafValues.firstPage(inline);
            fromRest = LeafValues.readTail(field, inline, from, dst.byteArray(), address, copied);
        } finally {
            arena.exit(guard);
        }
        return fromRest + OverflowPages.read(arena, firstPageId, from, dst.byteArray(), address, copied - fromRest, true);
    }

    void wrap(final PageArena pageArena, final long leaf, final long slot) {
        arena = pageArena;
        final long address = SlottedPage.valueAddress(leaf, slot);
        field = SlottedPage.value(slot);
        leafId = PageDescriptor.pageId(leaf);
        inlineOffset = (int)(address - leaf);
        length = LeafValues.length(field, address);
        if (field >= 0) {
            nextPageId = NULL_PAGE;
            tailLength = 0;
            setPiece(leaf, address, field);
        } else {
            nextPageId = LeafValues.firstPage(address);
            tailLength = LeafValues.tailLength(field);
            pagedPosition = 0;
            window = OverflowPages.WINDOW_MAX;
            nextPiece();
        }
    }

    private void setPiece(final long page, final long address, final int bytes) {
        piecePageId = PageDescriptor.pageId(page);
        pieceOffset = (int)(address - page);
        pieceLength = bytes;
        if (arena.evicts()) {
            copyPiece(address, Math.min(bytes, HEAD_LENGTH));
        } else {
            piece.wrap(address, bytes);
        }
    }

    private void copyPiece(final long address, final int bytes) {
        if (copy == null || copy.length < bytes) {
            copy = new byte[bytes <= HEAD_LENGTH ? HEAD_LENGTH : Math.max(bytes, arena.pageSize())];
        }
        Bytes.copy(null, address, copy, Bytes.ARRAY_BASE, bytes);
        piece.wrap(copy, 0, bytes);
    }
}
