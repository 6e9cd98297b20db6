package io.cairn.engine.client;

import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.client.KeyCodec.Triple;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Supplier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

final class KeyCodecTest {
    private static final int[] CODE_POINTS = {0, 0, 1, 'a', 'b', 0x7F, 0x80, 0xFF, 0x7FF, 0x800, 0xD7FF, 0xE000, 0xFFFD, 0xFFFF, 0x1F600, 0x10FFFF};
    private static final long[] LONGS = {Long.MIN_VALUE, Integer.MIN_VALUE, -256, -1, 0, 1, 255, 256, Integer.MAX_VALUE, Long.MAX_VALUE};
    private static final double[] DOUBLES =
        {Double.NEGATIVE_INFINITY, -Double.MIN_VALUE, -0.0, 0.0, Double.MIN_VALUE, Double.POSITIVE_INFINITY, Double.NaN};
    private static final Comparator<String> TEXT_ORDER = Comparator.comparing(text -> text.codePoints().toArray(), Arrays::compare);

    private final SplittableRandom random = new SplittableRandom(1);

    private String text() {
        final int[] codePoints = random.ints(random.nextInt(4), 0, CODE_POINTS.length).map(at -> CODE_POINTS[at]).toArray();
        return new String(codePoints, 0, codePoints.length);
    }

    private long number() {
        return random.nextBoolean() ? LONGS[random.nextInt(LONGS.length)] : random.nextLong() >> random.nextInt(Long.SIZE);
    }

    private byte[] bytes() {
        final byte[] bytes = new byte[random.nextInt(4)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte)random.nextInt(-2, 3);
        }
        return bytes;
    }

    private static <K> void assertKeepsOrder(final KeyCodec<K> codec, final Comparator<K> order, final Supplier<K> keys) {
        for (int i = 0; i < 10_000; i++) {
            final K left = keys.get();
            final K right = keys.get();
            final int ofBytes = Arrays.compareUnsigned(codec.encode(left), codec.encode(right));
            assertEquals(Integer.signum(order.compare(left, right)), Integer.signum(ofBytes), () -> left + " and " + right);
            assertEquals(0, order.compare(left, codec.decode(codec.encode(left))), left::toString);
        }
    }

    @Test
    void shouldKeepTheOrderOfSingleKeys() {
        assertKeepsOrder(KeyCodec.STRING, TEXT_ORDER, this::text);
        assertKeepsOrder(KeyCodec.BYTES, Arrays::compareUnsigned, this::bytes);
        assertKeepsOrder(KeyCodec.INT, Integer::compare, () -> (int)number());
        assertKeepsOrder(KeyCodec.LONG, Long::compare, this::number);
        assertKeepsOrder(KeyCodec.DOUBLE, Double::compare,
            () -> random.nextBoolean() ? DOUBLES[random.nextInt(DOUBLES.length)] : Double.longBitsToDouble(number()));
        assertKeepsOrder(KeyCodec.UUID, Comparator.comparing(UUID::toString), () -> new UUID(number(), number()));
        assertKeepsOrder(KeyCodec.INSTANT, Instant::compareTo,
            () -> Instant.ofEpochSecond(number() % Instant.MAX.getEpochSecond() / 2, random.nextInt(3) * 499_999_999));
    }

    @Test
    void shouldKeepTheOrderOfTuplesWithZeroBytesAndEmptyParts() {
        assertKeepsOrder(
            KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG),
            Comparator.<Pair<String, Long>, String>comparing(Pair::first, TEXT_ORDER).thenComparing(Pair::second),
            () -> new Pair<>(text(), number()));
        assertKeepsOrder(
            KeyCodec.triple(KeyCodec.BYTES, KeyCodec.BYTES, KeyCodec.STRING),
            Comparator.<Triple<byte[], byte[], String>, byte[]>comparing(Triple::first, Arrays::compareUnsigned)
                .thenComparing(Triple::second, Arrays::compareUnsigned).thenComparing(Triple::third, TEXT_ORDER),
            () -> new Triple<>(bytes(), bytes(), text()));
    }

    @Test
    void shouldSelectExactlyTheTuplesWithThatFirstPart() {
        final KeyCodec<Pair<String, Long>> codec = KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG);
        for (int i = 0; i < 10_000; i++) {
            final String wanted = text();
            final String first = text();
            final byte[] prefix = KeyCodec.STRING.startingWith(wanted).prefix();
            final byte[] key = codec.encode(new Pair<>(first, number()));
            assertEquals(wanted.equals(first), Arrays.equals(prefix, Arrays.copyOf(key, prefix.length)) && key.length >= prefix.length);
        }
    }

    @Test
    void shouldNeverChangeTheStoredBytes() {
        final HexFormat hex = HexFormat.of();
        assertArrayEquals("user/1".getBytes(UTF_8), KeyCodec.STRING.encode("user/1"));
        assertEquals("6100ff00017fffffff", hex.formatHex(KeyCodec.pair(KeyCodec.STRING, KeyCodec.INT).encode(new Pair<>("a\0", -1))));
        assertEquals("800000000000000180000002", hex.formatHex(KeyCodec.INSTANT.encode(Instant.ofEpochSecond(1, 2))));
        assertEquals("bff0000000000000", hex.formatHex(KeyCodec.DOUBLE.encode(1.0)));
        assertEquals("400fffffffffffff", hex.formatHex(KeyCodec.DOUBLE.encode(-1.0)));
        assertEquals("0000000000000001fffffffffffffffe", hex.formatHex(KeyCodec.UUID.encode(new UUID(1, -2))));
    }

    @Test
    void shouldRefuseWhatItCouldNotGiveBack() {
        assertThrows(IllegalArgumentException.class, () -> KeyCodec.STRING.encode("a\uD83D"));
        assertThrows(IllegalArgumentException.class, () -> KeyCodec.STRING.decode(new byte[] {-1}));
        assertThrows(IllegalArgumentException.class, () -> KeyCodec.LONG.decode(new byte[7]));
        assertThrows(IllegalArgumentException.class, () -> KeyCodec.LONG.decode(new byte[9]));
        assertThrows(IllegalArgumentException.class, () -> KeyCodec.pair(KeyCodec.BYTES, KeyCodec.BYTES).decode(new byte[] {0, 2, 0, 1}));
    }
}
