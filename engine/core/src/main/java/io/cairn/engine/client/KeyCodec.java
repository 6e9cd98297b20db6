package io.cairn.engine.client;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Converts keys to bytes whose unsigned order is the keys' natural order, so that scans and ranges follow it. The encodings are stored data, and
 * never change (docs/formats/keys.md). Immutable.
 *
 * <pre>{@code
 * KeyCodec<Pair<String, Instant>> byCustomer = KeyCodec.pair(KeyCodec.STRING, KeyCodec.INSTANT);
 * orders.scan(KeyCodec.STRING.startingWith("ada").reversed().limit(10));
 * }</pre>
 *
 * @param <K> type of the keys.
 */
public final class KeyCodec<K> implements Codec<K> {
    /** Unsigned byte order. On its own, a key must not be empty. */
    public static final KeyCodec<byte[]> BYTES = new KeyCodec<>(KeyParts::writeBytes, KeyParts::readBytes, Codec.of(byte[]::clone, byte[]::clone));
    /**
     * The order of code points, which differs from {@link String#compareTo} only between U+E000 to U+FFFF and characters beyond them. On its own, a
     * key is plain UTF-8 and must not be empty.
     */
    public static final KeyCodec<String> STRING = BYTES.map(Utf8::encode, Utf8::decode);
    /** Numeric order. */
    public static final KeyCodec<Integer> INT = new KeyCodec<>(
        (value, out) -> KeyParts.writeNumber(value ^ Integer.MIN_VALUE, Integer.BYTES, out), in -> in.getInt() ^ Integer.MIN_VALUE, null);
    /** Numeric order. */
    public static final KeyCodec<Long> LONG = new KeyCodec<>(
        (value, out) -> KeyParts.writeNumber(value ^ Long.MIN_VALUE, Long.BYTES, out), in -> in.getLong() ^ Long.MIN_VALUE, null);
    /** The order of {@link Double#compare}: −0.0 is before 0.0, and NaN is last. */
    public static final KeyCodec<Double> DOUBLE =
        LONG.map(value -> flipIfNegative(Double.doubleToLongBits(value)), bits -> Double.longBitsToDouble(flipIfNegative(bits)));
    /** The order of their text, as in RFC 9562, so version 7 sorts by time. {@link java.util.UUID#compareTo} differs, because it is signed. */
    public static final KeyCodec<UUID> UUID = pair(LONG, LONG).map(
        id -> new Pair<>(id.getMostSignificantBits() ^ Long.MIN_VALUE, id.getLeastSignificantBits() ^ Long.MIN_VALUE),
        halves -> new UUID(halves.first() ^ Long.MIN_VALUE, halves.second() ^ Long.MIN_VALUE));
    /** The order of time, to the nanosecond. */
    public static final KeyCodec<Instant> INSTANT = pair(LONG, INT).map(
        time -> new Pair<>(time.getEpochSecond(), time.getNano()), parts -> Instant.ofEpochSecond(parts.first(), parts.second()));

    /** A key of two parts, ordered by the first and then by the second. A part may be a tuple itself. */
    public record Pair<A, B>(A first, B second) {
    }

    /** A key of three parts, ordered from left to right. */
    public record Triple<A, B, C>(A first, B second, C third) {
    }

    /** These two are for a part of a tuple, whose end must be recognisable. */
    private final BiConsumer<K, ByteArrayOutputStream> writer;
    private final Function<ByteBuffer, K> reader;
    /** For a whole key; null if that is encoded like a part. */
    private final Codec<K> whole;

    private KeyCodec(final BiConsumer<K, ByteArrayOutputStream> writer, final Function<ByteBuffer, K> reader, final Codec<K> whole) {
        this.writer = writer;
        this.reader = reader;
        this.whole = whole;
    }

    private static long flipIfNegative(final long bits) {
        return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
    }

    /** @return a codec for keys of two parts. */
    public static <A, B> KeyCodec<Pair<A, B>> pair(final KeyCodec<A> first, final KeyCodec<B> second) {
        return new KeyCodec<>((key, out) -> {
            first.write(key.first(), out);
            second.write(key.second(), out);
        }, in -> new Pair<>(first.reader.apply(in), second.reader.apply(in)), null);
    }

    /** @return a codec for keys of three parts. */
    public static <A, B, C> KeyCodec<Triple<A, B, C>> triple(final KeyCodec<A> first, final KeyCodec<B> second, final KeyCodec<C> third) {
        return pair(pair(first, second), third).map(
            key -> new Pair<>(new Pair<>(key.first(), key.second()), key.third()),
            nested -> new Triple<>(nested.first().first(), nested.first().second(), nested.second()));
    }

    /** @return a codec for another type, such as a record of yours, in the order of what it is stored as. */
    @Override
    public <U> KeyCodec<U> map(final Function<? super U, ? extends K> toStored, final Function<? super K, ? extends U> fromStored) {
        return new KeyCodec<>(
            (key, out) -> write(toStored.apply(key), out), reader.andThen(fromStored), whole == null ? null : whole.map(toStored, fromStored));
    }

    @Override
    public byte[] encode(final K key) {
        return whole == null ? part(key) : whole.encode(Objects.requireNonNull(key, "key"));
    }

    /** @throws IllegalArgumentException if the bytes are not a key of this codec. */
    @Override
    public K decode(final byte[] bytes) {
        if (whole != null) {
            return whole.decode(bytes);
        }
        final ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            final K key = reader.apply(in);
            if (in.hasRemaining()) {
                throw KeyParts.foreign(in);
            }
            return key;
        } catch (final BufferUnderflowException | DateTimeException ex) {
            throw KeyParts.foreign(in);
        }
    }

    /** @return the keys from {@code from}, inclusive, to {@code to}, exclusive. */
    public KeyRange between(final K from, final K to) {
        final byte[] end = encode(to);
        // An empty end would mean no bound, but no key is before the empty one.
        return KeyRange.between(encode(from), end.length == 0 ? new byte[1] : end);
    }

    /**
     * Selects tuples by their first part, for which this is the codec. A {@link #pair} selects by the first two.
     *
     * @return the tuples whose first part equals the given one.
     */
    public KeyRange startingWith(final K first) {
        return KeyRange.prefix(part(first));
    }

    private byte[] part(final K key) {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        write(key, out);
        return out.toByteArray();
    }

    private void write(final K key, final ByteArrayOutputStream out) {
        writer.accept(Objects.requireNonNull(key, "a key, or a part of one, is null"), out);
    }
}
