package io.cairn.fsm.command;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Digests are in the log, so they are compared with the definition in {@code docs/formats/commands.md}. */
final class RowDigestTest {
    private static final BigInteger PRIME = BigInteger.ONE.shiftLeft(61).subtract(BigInteger.ONE);

    private final SplittableRandom random = new SplittableRandom(1);
    private final RowDigest digests = new RowDigest().seed(3, 4);

    @Test
    void shouldFollowTheDefinitionWhenAValueHasAnyLength() {
        for (int length = 0; length < 300; length++) {
            final byte[] value = bytes(length);
            final UnsafeBuffer direct = new UnsafeBuffer(ByteBuffer.allocateDirect(length + 3));
            direct.putBytes(3, value);
            digests.seed(random.nextLong(), 0);

            final long expected = append(BigInteger.ZERO, value).longValueExact();

            assertEquals(expected, digests.ofValue(value, 0, length));
            assertEquals(expected, digests.ofValue(direct, 3, length));
        }
    }

    @Test
    void shouldFollowTheDefinitionWhenARangeHasAnyRows() {
        for (int round = 0; round < 100; round++) {
            final RowDigest.Range range = new RowDigest.Range().clear(round % 2 == 0);
            digests.seed(random.nextLong(), random.nextLong());
            BigInteger product = BigInteger.ONE;
            for (int i = 0; i < round % 7; i++) {
                final byte[] key = bytes(random.nextInt(40));
                final byte[] value = bytes(random.nextInt(40));
                final long expiryMs = random.nextBoolean() ? Long.MAX_VALUE : random.nextLong(Long.MAX_VALUE);
                range.add(digests, key, 0, key.length, digests.ofValue(value, 0, value.length), value.length, expiryMs);
                final BigInteger plain = append(append(BigInteger.ZERO, value), key);
                final BigInteger row = range.coversExpiries() ? step(step(plain, expiryMs >>> 32), expiryMs & 0xFFFF_FFFFL) : plain;
                product = product.multiply(point(digests.rangeSeed()).subtract(row)).mod(PRIME);
            }

            assertEquals(product.longValueExact(), range.digest());
        }
    }

    @Test
    void shouldGiveTheSameDigestWhenAValueIsCutAnywhere() {
        for (int round = 0; round < 2_000; round++) {
            final UnsafeBuffer value = new UnsafeBuffer(bytes(random.nextInt(200)));
            digests.beginValue();
            for (int done = 0; done < value.capacity();) {
                final int length = Math.min(value.capacity() - done, random.nextInt(round % 2 == 0 ? 9 : 90));
                digests.addPiece(value, done, length);
                done += length;
            }

            assertEquals(digests.ofValue(value, 0, value.capacity()), digests.endValue());
        }
    }

    @Test
    void shouldGiveAnotherDigestWhenOnlyZerosAreAdded() {
        assertNotEquals(digests.ofValue(new byte[0], 0, 0), digests.ofValue(new byte[7], 0, 7));
        assertNotEquals(digests.ofValue(new byte[] { 1 }, 0, 1), digests.ofValue(new byte[] { 1, 0 }, 0, 2));
    }

    @Test
    void shouldMatchWhenTheSameRowsComeInAnotherOrderOrInParts() {
        final RowDigest.Range parts = range("b=2");
        parts.addAll(range("c=3", "a=1"));

        assertTrue(range("a=1", "b=2", "c=3").matches(range("c=3", "b=2", "a=1")));
        assertTrue(range("a=1", "b=2", "c=3").matches(parts));
    }

    @Test
    void shouldNotMatchWhenValuesSwapKeysOrABytePassesFromKeyToValue() {
        assertFalse(range("a=1", "b=2").matches(range("a=2", "b=1")));
        assertFalse(range("ab=c").matches(range("a=bc")));
    }

    @Test
    void shouldThrowWhenAPartLiesOutsideItsArray() {
        assertThrows(IndexOutOfBoundsException.class, () -> digests.ofValue(new byte[8], 1, 8));
        assertThrows(IndexOutOfBoundsException.class, () -> digests.ofValue(new UnsafeBuffer(new byte[8]), 1, 8));
    }

    private RowDigest.Range range(final String... rows) {
        final RowDigest.Range range = new RowDigest.Range();
        for (final String row : List.of(rows)) {
            final byte[] key = row.split("=")[0].getBytes(UTF_8);
            final byte[] value = row.split("=")[1].getBytes(UTF_8);
            range.add(digests, new UnsafeBuffer(key), 0, key.length, digests.ofValue(value, 0, value.length), value.length, Long.MAX_VALUE);
        }
        return range;
    }

    /** A third of the results have every bit set, which gives the largest sums. */
    private byte[] bytes(final int length) {
        final byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte)-1);
        if (random.nextInt(3) > 0) {
            random.nextBytes(bytes);
        }
        return bytes;
    }

    private BigInteger append(final BigInteger before, final byte[] bytes) {
        BigInteger sum = before;
        for (int from = 0; from < bytes.length; from += 7) {
            long word = 0;
            for (int i = Math.min(from + 7, bytes.length) - 1; i >= from; i--) {
                word = word << 8 | bytes[i] & 0xFF;
            }
            sum = step(sum, word);
        }
        return step(sum, bytes.length);
    }

    private BigInteger step(final BigInteger sum, final long word) {
        return sum.multiply(point(digests.valueSeed())).add(BigInteger.valueOf(word)).mod(PRIME);
    }

    private static BigInteger point(final long seed) {
        return BigInteger.valueOf(new SplittableRandom(seed).nextLong() >>> 3).mod(PRIME);
    }
}
