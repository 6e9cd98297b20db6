package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.LeafValues.SPLIT_HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;

/**
 * A value that is being inserted into a leaf. This class chooses the value's storage form (see {@link LeafValues}), writes any overflow pages, and
 * writes the inline bytes once the leaf has room. Owned by one tree.
 */
final class PendingValue {
    /** The value field to store in the leaf's slot, which encodes the storage form (see {@link LeafValues}). */
    int field;
    int inlineLength;
    int length;

    private final PageArena arena;
    private final int pieceLength;
    private final int halfLength;
    private final int version1InlineMax;
    /**
     * The maximum combined length of a key and an inline value. An entry may occupy at most half a leaf, so that a full leaf plus one more entry
     * always fit in two leaves.
     */
    private final int inlineMax;
    /** The maximum length of a value that uses a shared overflow page. A longer value fills a page of its own well enough. */
    private final int sharedLengthMax;
    /**
     * The minimum number of bytes that a value in a shared page keeps in the leaf. This limits the number of shared pages per leaf, all of which a
     * split may have to rewrite.
     */
    private final int sharedTailLengthMin;
    private Object base;
    private long address;
    /** The start of a value in two parts, or null. {@link #address} then lies as many bytes before the second part. */
    private DirectBuffer head;
    private int firstPageId;
    private int pagedLength;

    PendingValue(final PageArena arena) {
        this.arena = arena;
        pieceLength = OverflowPages.pieceLengthMax(arena.pageSize());
        halfLength = SharedPages.halfLength(arena.pageSize());
        version1InlineMax = PageDescriptor.inlineLengthMax(arena.pageSize());
        inlineMax = halfLength - SLOT_LENGTH;
        sharedLengthMax = pieceLength * 7 / 10;
        sharedTailLengthMin = pieceLength * 3 / 32;
    }

    void wrap(final DirectBuffer buffer, final int offset, final int valueLength) {
        head = null;
        base = buffer.byteArray();
        address = buffer.addressOffset() + offset;
        length = valueLength;
    }

    /** Wraps a value in two parts. The second is at least a page long, so the first goes to an overflow chain. */
    void wrap(final DirectBuffer first, final DirectBuffer second, final int offset, final int secondLength) {
        wrap(second, offset - first.capacity(), first.capacity() + secondLength);
        head = first;
    }

    /** Writes the chain of a {@link LongValue}. Call it before {@link #prepare}, and if possible without a guard. */
    void writeAhead() {
        if (length >= LongValue.LENGTH_MIN) {
            firstPageId = OverflowPages.writeInSteps(arena, head, base, address, length);
        }
    }

    /** Drops the reference to the caller's array, so that it can be garbage collected. */
    void release() {
        base = null;
    }

    void copyTo(final long target) {
        Bytes.copy(base, address, null, target, length);
    }

    /**
     * Chooses the value's storage form and writes any overflow pages.
     *
     * @param keyLength the length of the key as it is stored in the leaf.
     */
    void prepare(final int keyLength) {
        if (keyLength + length <= version1InlineMax || length == 0) {
            inline();
        } else if (PageFormat.version(arena) == 1 || length >= LongValue.LENGTH_MIN) {
            chain();
        } else if (keyLength + length <= inlineMax) {
            inline();
        } else {
            prepareLarge(inlineMax - keyLength - SPLIT_HEADER_LENGTH);
        }
    }

    /** Writes the part of the value that is stored in the leaf, including any overflow reference, to address {@code inline}. */
    void fill(final long inline) {
        if (field >= 0) {
            Bytes.copy(base, address, null, inline, inlineLength);
        } else {
            UnsafeApi.putInt(inline, firstPageId);
            if (LeafValues.isSplit(field)) {
                UnsafeApi.putInt(inline + Integer.BYTES, pagedLength);
                Bytes.copy(base, address + pagedLength, null, inline + SPLIT_HEADER_LENGTH, inlineLength - SPLIT_HEADER_LENGTH);
            }
        }
    }

    private void prepareLarge(final int restMax) {
        final int chainRest = length % pieceLength;
        final int sharedRest = Math.max(sharedTailLengthMin, length - halfLength);
        if (length > pieceLength && chainRest > 0 && chainRest <= restMax) {
            split(0, chainRest);
            firstPageId = OverflowPages.write(arena, head, base, address, pagedLength);
        } else if (length >= halfLength * 3 / 4 && length <= sharedLengthMax && sharedRest <= restMax) {
            split(LeafValues.SHARED, sharedRest);
            firstPageId = SharedPages.write(arena, base, address, pagedLength);
        } else {
            chain();
        }
    }

    private void inline() {
        field = length;
        inlineLength = length;
    }

    private void chain() {
        field = ~length;
        inlineLength = Integer.BYTES;
        firstPageId = length >= LongValue.LENGTH_MIN ? firstPageId : OverflowPages.write(arena, head, base, address, length);
    }

    private void split(final int flags, final int rest) {
        inlineLength = SPLIT_HEADER_LENGTH + rest;
        field = LeafValues.SPLIT | flags | inlineLength;
        pagedLength = length - rest;
    }
}
