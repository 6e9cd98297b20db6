package io.cairn.fsm.command;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import java.util.Objects;

/**
 * Computes the digests by which a batch checks that a value, or the rows of a range, are still what a client has read. The client and the Applier
 * both use it. Does not allocate. Not thread-safe.
 *
 * <pre>{@code
 * digests.seed(random.nextLong(), random.nextLong());              // once for a transaction, before its first digest
 *
 * long digest = digests.ofValue(value, 0, value.length);
 * batch.ifDigest(tableId, key, 0, keyLength, digests, digest, value.length, RowDigest.ANY_EXPIRY);   // or the row's expiryMs
 *
 * range.clear(coversExpiries);
 * range.add(digests, key, 0, keyLength, digest, value.length, expiryMs);                             // each stored row once, in any order
 * batch.ifRange(tableId, from, 0, fromLength, to, 0, toLength, digests, range);
 * }</pre>
 *
 * <p>A value's digest does not depend on its key, so one digest serves both conditions. It has 61 bits and is never negative. A range covers the
 * expiries of all its rows or of none. For a single row whose expiry was read, add {@code ifDigest} with that expiry; to leave out the expiry of a
 * single row, end the range before it and begin another.
 *
 * <p>Below feature level 8, a command with these conditions is refused with {@code UNSUPPORTED}, and is not logged.
 * Beyond {@link io.cairn.fsm.Limits#BATCH_DIGESTED_BYTES_MAX} the answer is {@code BATCH_TOO_LARGE}.
 *
 * <p><b>Why a change is noticed.</b> All arithmetic is modulo the prime 2^61 - 1, and the seeds give two points, k and r. A value is cut into words
 * of 7 bytes, followed by its length. These are the coefficients of a polynomial, whose value at k is the digest. A row continues that polynomial
 * with its key, the key's length and perhaps its expiry. Read from the end, the coefficients give back the row, so different rows have different
 * polynomials. A range is the product of (r - row), and polynomials factor uniquely, so different sets of rows have different products. Two
 * different polynomials of degree d agree at a random point with a probability of at most d / 2^60 (Schwartz and Zippel; the point 0 is drawn twice
 * as often as the others). Here d is at most a seventh of the bytes plus six for each row. That holds for any rows that were chosen without
 * knowing the seeds.
 */
public final class RowDigest {
    /** In place of an expiry time, this says that a condition holds whatever the key's expiry is. */
    public static final long ANY_EXPIRY = -1;

    private static final long PRIME = (1L << 61) - 1;
    private static final int WORD_BYTES = 7;
    private static final long WORD_MASK = (1L << WORD_BYTES * Byte.SIZE) - 1;
    private static final int BLOCK_BYTES = 4 * WORD_BYTES;
    private static final long ARRAY_BASE = UnsafeApi.arrayBaseOffset(byte[].class);

    private long valueSeed;
    private long rangeSeed;
    /** The first four powers of k, and r. */
    private long k1;
    private long k2;
    private long k3;
    private long k4;
    private long r;
    /** Of a value that arrives in pieces: the sum of its whole words, the bytes after those, and its length so far. */
    private long piecesSum;
    private long partialWord;
    private int piecesLength;

    /** The rows of a range: their number, the length of their keys and values, and their digest. All must be added under the same seeds. */
    public static final class Range {
        private boolean coversExpiries;
        private long rows;
        private long bytes;
        private long digest = 1;

        /** Removes all rows, and sets whether their expiries count. */
        public Range clear(final boolean withExpiries) {
            return set(withExpiries, 0, 0, 1);
        }

        /** Makes this a copy of another range. */
        public Range set(final Range other) {
            return set(other.coversExpiries, other.rows, other.bytes, other.digest);
        }

        Range set(final boolean withExpiries, final long rowCount, final long lengthBytes, final long product) {
            coversExpiries = withExpiries;
            rows = rowCount;
            bytes = lengthBytes;
            digest = product;
            return this;
        }

        /**
         * Adds a row.
         *
         * @param expiryMs {@link Long#MAX_VALUE} if the row never expires. It is ignored unless the range covers expiries.
         */
        public void add(
            final RowDigest digests, final byte[] key, final int keyOffset, final int keyLength,
            final long valueDigest, final int valueLength, final long expiryMs) {
            add(digests, digests.append(valueDigest, key, keyOffset, keyLength), keyLength + valueLength, expiryMs);
        }

        /** Adds a row whose key is in a buffer. */
        public void add(
            final RowDigest digests, final DirectBuffer key, final int keyOffset, final int keyLength,
            final long valueDigest, final int valueLength, final long expiryMs) {
            add(digests, digests.append(valueDigest, key, keyOffset, keyLength), keyLength + valueLength, expiryMs);
        }

        private void add(final RowDigest digests, final long keyAndValue, final int rowBytes, final long expiryMs) {
            final long row = coversExpiries ? digests.step(digests.step(keyAndValue, expiryMs >>> 32), expiryMs & 0xFFFF_FFFFL) : keyAndValue;
            digest = reduce(multiply(digests.r + PRIME - reduce(row), digest));
            rows++;
            bytes += rowBytes;
        }

        /** Adds the rows of a range that has none in common with this one, and treats expiries alike. */
        public void addAll(final Range other) {
            set(coversExpiries, rows + other.rows, bytes + other.bytes, reduce(multiply(digest, other.digest)));
        }

        /** Returns true if both have the same rows, given the same seeds. */
        public boolean matches(final Range other) {
            return digest == other.digest && rows == other.rows && bytes == other.bytes && coversExpiries == other.coversExpiries;
        }

        public boolean coversExpiries() {
            return coversExpiries;
        }

        public long rows() {
            return rows;
        }

        /** Returns the length of all keys and values. */
        public long bytes() {
            return bytes;
        }

        public long digest() {
            return digest;
        }
    }

    /** Creates an instance whose seeds are 0. */
    public RowDigest() {
        derivePoints();
    }

    /** Sets the seeds, which must be random, independent, and unknown to those who write the rows. The second matters only to ranges. */
    public RowDigest seed(final long forValues, final long forRanges) {
        if (forValues != valueSeed || forRanges != rangeSeed) {
            valueSeed = forValues;
            rangeSeed = forRanges;
            derivePoints();
        }
        return this;
    }

    public long valueSeed() {
        return valueSeed;
    }

    public long rangeSeed() {
        return rangeSeed;
    }

    public long ofValue(final byte[] value, final int offset, final int length) {
        return reduce(append(0, value, offset, length));
    }

    public long ofValue(final DirectBuffer value, final int offset, final int length) {
        return reduce(append(0, value, offset, length));
    }

    /** Starts a value that arrives in pieces. Its digest does not depend on where they are cut. */
    public void beginValue() {
        piecesSum = 0;
        partialWord = 0;
        piecesLength = 0;
    }

    public void addPiece(final DirectBuffer piece, final int offset, final int length) {
        piece.boundsCheck(offset, length);
        final byte[] base = piece.byteArray();
        final long address = piece.addressOffset() + offset;
        final int partialBytes = piecesLength % WORD_BYTES;
        final int head = partialBytes == 0 ? 0 : Math.min(length, WORD_BYTES - partialBytes);
        piecesLength += length;
        partialWord |= shortWord(base, address, head) << partialBytes * Byte.SIZE;
        if (partialBytes + head == WORD_BYTES) {
            piecesSum = step(piecesSum, partialWord);
            partialWord = 0;
        }
        final int tail = (length - head) % WORD_BYTES;
        piecesSum = appendWords(piecesSum, base, address + head, length - head - tail);
        partialWord |= shortWord(base, address + length - tail, tail);
    }

    /** Returns the digest of the pieces since {@link #beginValue()}. */
    public long endValue() {
        return reduce(step(piecesLength % WORD_BYTES == 0 ? piecesSum : step(piecesSum, partialWord), piecesLength));
    }

    private void derivePoints() {
        k1 = point(valueSeed);
        k2 = reduce(multiply(k1, k1));
        k3 = reduce(multiply(k2, k1));
        k4 = reduce(multiply(k2, k2));
        r = point(rangeSeed);
    }

    /** Permutes the seed as SplitMix64 does, so that a small number is as good a seed as any other. */
    private static long point(final long seed) {
        long mixed = seed + 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ mixed >>> 30) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94D049BB133111EBL;
        return reduce((mixed ^ mixed >>> 31) >>> 3);
    }

    private long append(final long sum, final byte[] bytes, final int offset, final int length) {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        return step(appendWords(sum, bytes, ARRAY_BASE + offset, length), length);
    }

    private long append(final long sum, final DirectBuffer bytes, final int offset, final int length) {
        bytes.boundsCheck(offset, length);
        return step(appendWords(sum, bytes.byteArray(), bytes.addressOffset() + offset, length), length);
    }

    /** Continues a polynomial by Horner's rule. Four words at a time give the same sum, but their products do not wait for each other. */
    private long appendWords(final long before, final byte[] base, final long address, final int length) {
        if (length < Long.BYTES) {
            return length == 0 ? before : step(before, shortWord(base, address, length));
        }
        long sum = before;
        int done = 0;
        for (; length - done > BLOCK_BYTES; done += BLOCK_BYTES) {
            final long at = address + done;
            final long words = multiply(word(base, at), k3) + multiply(word(base, at + WORD_BYTES), k2) +
                multiply(word(base, at + 2 * WORD_BYTES), k1) + word(base, at + 3 * WORD_BYTES);
            sum = fold(multiply(sum, k4) + words);
        }
        for (; length - done > WORD_BYTES; done += WORD_BYTES) {
            sum = step(sum, word(base, address + done));
        }
        return step(sum, UnsafeApi.getLong(base, address + length - Long.BYTES) >>> Long.SIZE - (length - done) * Byte.SIZE);
    }

    /** Loads the byte after the word too. */
    private static long word(final byte[] base, final long address) {
        return UnsafeApi.getLong(base, address) & WORD_MASK;
    }

    private static long shortWord(final byte[] base, final long address, final int length) {
        long word = 0;
        for (int i = 0; i < length; i++) {
            word |= (UnsafeApi.getByte(base, address + i) & 0xFFL) << i * Byte.SIZE;
        }
        return word;
    }

    private long step(final long sum, final long word) {
        return fold(multiply(sum, k1) + word);
    }

    /** Multiplies a number below 2^62 by one below 2^61. The result is congruent to the product, and below a + 2^61. */
    private static long multiply(final long a, final long b) {
        return Math.multiplyHigh(a << 1, b << 2) + (a * b & PRIME);
    }

    /** Returns a congruent number below 2^61 + 8, given an unsigned one. */
    private static long fold(final long number) {
        return (number & PRIME) + (number >>> 61);
    }

    private static long reduce(final long number) {
        final long folded = fold(number);
        return folded >= PRIME ? folded - PRIME : folded;
    }
}
