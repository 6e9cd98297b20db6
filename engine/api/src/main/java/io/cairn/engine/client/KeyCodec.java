package io.cairn.engine.client;

import io.cairn.engine.client.typed.CodecNames;
import io.cairn.engine.client.typed.KeyParts;
import io.cairn.fsm.key.RangeBounds;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Converts keys to bytes whose unsigned order matches the keys' natural order, so that scans and ranges follow that order. The encodings are a
 * storage format and never change (docs/formats/keys.md). Immutable.
 *
 * <pre>{@code
 * KeyCodec<Pair<String, Instant>> byCustomer = KeyCodec.pair(KeyCodec.STRING, KeyCodec.INSTANT);
 * orders.scan(KeyCodec.STRING.startingWith("ada").reversed().atMost(10));
 * }</pre>
 *
 * @param <K> the type of the keys.
 */
public final class KeyCodec<K> implements Codec<K> {
    /** Byte arrays in unsigned order. An array may be empty only as part of a tuple. */
    public static final KeyCodec<byte[]> BYTES =
        new KeyCodec<>("bytes", KeyParts::writeBytes, KeyParts::readBytes,
            Codec.of(byte[]::clone, byte[]::clone), List.of(RangeEncoding.TEXT));
    /**
     * Strings in code point order. This differs from {@link String#compareTo} only when U+E000 to U+FFFF are compared with supplementary characters.
     * Outside a tuple, a key is plain UTF-8 and must not be empty.
     */
    public static final KeyCodec<String> STRING = BYTES.map(Utf8::encode, Utf8::decode).named("string");
    /** False before true. */
    public static final KeyCodec<Boolean> BOOLEAN =
        new KeyCodec<>("boolean", (value, out) -> out.write(value ? 1 : 0), KeyParts::readBoolean, null, List.of("boolean"));
    /** Integers in numeric order. */
    public static final KeyCodec<Integer> INT = new KeyCodec<>("int",
        (value, out) -> KeyParts.writeNumber(value ^ Integer.MIN_VALUE, Integer.BYTES, out), in -> in.getInt() ^ Integer.MIN_VALUE, null,
        List.of("int"));
    /** Longs in numeric order. */
    public static final KeyCodec<Long> LONG = new KeyCodec<>("long",
        (value, out) -> KeyParts.writeNumber(value ^ Long.MIN_VALUE, Long.BYTES, out), in -> in.getLong() ^ Long.MIN_VALUE, null,
        List.of("long"));
    /** Doubles in the order of {@link Double#compare}: −0.0 sorts before 0.0, and NaN sorts last. */
    public static final KeyCodec<Double> DOUBLE = LONG.<Double>map(
        value -> flipIfNegative(Double.doubleToLongBits(value)), bits -> Double.longBitsToDouble(flipIfNegative(bits))).asOnePart("double", "double");
    /**
     * UUIDs in the order of their text (RFC 9562), so version 7 sorts by time. This differs from {@link java.util.UUID#compareTo}, which is signed.
     */
    public static final KeyCodec<UUID> UUID = pair(LONG, LONG).<UUID>map(
        id -> new Pair<>(id.getMostSignificantBits() ^ Long.MIN_VALUE, id.getLeastSignificantBits() ^ Long.MIN_VALUE),
        halves -> new UUID(halves.first() ^ Long.MIN_VALUE, halves.second() ^ Long.MIN_VALUE)).asOnePart("uuid", "uuid");
    /** Instants in chronological order, with nanosecond precision. */
    public static final KeyCodec<Instant> INSTANT = pair(LONG, INT).<Instant>map(
        time -> new Pair<>(time.getEpochSecond(), time.getNano()), parts -> Instant.ofEpochSecond(parts.first(), parts.second()))
        .asOnePart("instant", "long,int");

    /** A key of two parts, ordered by the first and then by the second. A part may be a tuple itself. */
    public record Pair<A, B>(A first, B second) {
    }

    /** A key of three parts, ordered from left to right. */
    public record Triple<A, B, C>(A first, B second, C third) {
    }

    /** Null if the codec has no name. */
    private final String name;
    /** The writer and reader handle the self-delimiting encoding that is used inside a tuple. */
    private final BiConsumer<K, ByteArrayOutputStream> writer;
    private final Function<ByteBuffer, K> reader;
    /** The encoding used outside a tuple; null if it is the same as inside. */
    private final Codec<K> standaloneCodec;
    /** The encoding of each part, with nested tuples flattened. Unlike the name, it survives {@link #map} and {@link #named}. */
    private final List<String> partEncodings;

    private KeyCodec(
        final String name,
        final BiConsumer<K, ByteArrayOutputStream> writer,
        final Function<ByteBuffer, K> reader,
        final Codec<K> standaloneCodec,
        final List<String> partEncodings) {
        this.name = name;
        this.partEncodings = partEncodings;
        this.writer = writer;
        this.reader = reader;
        this.standaloneCodec = standaloneCodec;
    }

    private KeyCodec<K> asOnePart(final String newName, final String encoding) {
        return new KeyCodec<>(newName, writer, reader, standaloneCodec, List.of(encoding));
    }

    private static long flipIfNegative(final long bits) {
        return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
    }

    /** Returns a codec for keys of two parts. */
    public static <A, B> KeyCodec<Pair<A, B>> pair(final KeyCodec<A> first, final KeyCodec<B> second) {
        return new KeyCodec<>(tupleName("pair", first.name, second.name), (key, out) -> {
            first.write(key.first(), out);
            second.write(key.second(), out);
        }, in -> new Pair<>(first.reader.apply(in), second.reader.apply(in)), null,
            Stream.concat(first.partEncodings.stream(), second.partEncodings.stream()).toList());
    }

    /** Returns a codec for keys of three parts. */
    public static <A, B, C> KeyCodec<Triple<A, B, C>> triple(final KeyCodec<A> first, final KeyCodec<B> second, final KeyCodec<C> third) {
        return pair(pair(first, second), third).convert(
            tupleName("triple", first.name, second.name, third.name),
            key -> new Pair<>(new Pair<>(key.first(), key.second()), key.third()),
            nested -> new Triple<>(nested.first().first(), nested.first().second(), nested.second()));
    }

    private static String tupleName(final String kind, final String... parts) {
        return Arrays.asList(parts).contains(null) ? null : kind + "(" + String.join(",", parts) + ")";
    }

    /** Returns the codec's name, or null. A tuple has a name if all its parts do. */
    @Override
    public String name() {
        return name;
    }

    @Override
    public KeyCodec<K> named(final String newName) {
        return new KeyCodec<>(CodecNames.check(newName), writer, reader, standaloneCodec, partEncodings);
    }

    /**
     * Returns a codec for another type, such as your own record. Its keys sort in the order of the values they are converted to. It has no name.
     */
    @Override
    public <U> KeyCodec<U> map(final Function<? super U, ? extends K> toStored, final Function<? super K, ? extends U> fromStored) {
        return convert(null, toStored, fromStored);
    }

    private <U> KeyCodec<U> convert(
        final String newName, final Function<? super U, ? extends K> toStored, final Function<? super K, ? extends U> fromStored) {
        return new KeyCodec<>(newName, (key, out) -> write(toStored.apply(key), out), reader.andThen(fromStored),
            standaloneCodec == null ? null : standaloneCodec.map(toStored, fromStored), partEncodings);
    }

    @Override
    public byte[] encode(final K key) {
        return standaloneCodec == null ? encodeTuplePart(key) : standaloneCodec.encode(Objects.requireNonNull(key, "key"));
    }

    /**
     * Converts stored bytes to a key.
     *
     * @throws IllegalArgumentException if the bytes are not a valid key for this codec.
     */
    @Override
    public K decode(final byte[] bytes) {
        if (standaloneCodec != null) {
            return standaloneCodec.decode(bytes);
        }
        final ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            final K key = reader.apply(in);
            if (in.hasRemaining()) {
                throw KeyParts.codecMismatch(in);
            }
            return key;
        } catch (final BufferUnderflowException | DateTimeException ex) {
            throw KeyParts.codecMismatch(in);
        }
    }

    /** Returns the range from {@code from}, inclusive, to {@code to}, exclusive. */
    public KeyRange between(final K from, final K to) {
        return bounded(encode(from), encode(to));
    }

    /** Returns the range from a key, inclusive, to the end of the table. */
    public KeyRange atLeast(final K from) {
        final byte[] start = encode(from);
        return KeyRange.all().from(start).encodedAs(encodingOf(start));
    }

    /** Returns the range from the start of the table to a key, exclusive. */
    public KeyRange lessThan(final K to) {
        return bounded(new byte[0], encode(to));
    }

    /**
     * Returns the range from {@code from} to {@code to}, both inclusive. From the codec of a tuple's leading parts, it includes all tuples that start
     * with {@code to}. Tuples refuse the range of a single string or array, whose end depends on the parts that follow.
     */
    public KeyRange betweenInclusive(final K from, final K to) {
        return through(to).from(encode(from));
    }

    /** Returns the range from the start of the table to a key, inclusive, as {@link #betweenInclusive} does. */
    public KeyRange through(final K to) {
        // Except for a plain string or array, no key is the prefix of another, so all longer keys with these bytes are tuples that start with it.
        final byte[] end = isUnescaped() ? RangeBounds.successor(encode(to)) : RangeBounds.prefixEnd(encode(to));
        return KeyRange.all().to(RangeBounds.shortened(end)).encodedAs(encodingOf(end));
    }

    private KeyRange bounded(final byte[] from, final byte[] to) {
        // An empty upper bound would mean unbounded. Use equal bounds instead, which give an empty range.
        return (to.length == 0 ? KeyRange.between(new byte[1], new byte[1]) : KeyRange.between(from, to)).encodedAs(encodingOf(from, to));
    }

    /** Without a zero byte to escape, the bytes of a plain string or array also select by the first part of a tuple. */
    private RangeEncoding encodingOf(final byte[]... bounds) {
        final boolean isPlainOnly = isUnescaped() && Stream.of(bounds).anyMatch(KeyParts::hasZero);
        return new RangeEncoding(partEncodings, isPlainOnly ? RangeEncoding.Keys.PLAIN : RangeEncoding.Keys.ANY);
    }

    /**
     * Returns the range of tuples whose first part equals the given value. Call it on the codec of the first part, or on a {@link #pair} to match the
     * first two parts. A typed table whose keys are plain strings or arrays refuses this range; use {@link #withPrefix} there.
     */
    public KeyRange startingWith(final K first) {
        return KeyRange.prefix(encodeTuplePart(first)).encodedAs(new RangeEncoding(partEncodings, RangeEncoding.Keys.TUPLES));
    }

    /**
     * Returns the range of keys that begin with the given string or array. For a tuple, the last part is the prefix and the others must be equal.
     *
     * <pre>{@code
     * KeyCodec.STRING.withPrefix("user/");
     * KeyCodec.pair(KeyCodec.LONG, KeyCodec.STRING).withPrefix(new Pair<>(7L, "photos/"));
     * }</pre>
     *
     * @throws IllegalArgumentException if the key or its last part is neither a string nor an array.
     */
    public KeyRange withPrefix(final K prefix) {
        if (!RangeEncoding.TEXT.equals(partEncodings.get(partEncodings.size() - 1))) {
            throw new IllegalArgumentException("the key " + prefix + " does not end with a string or an array; use between or startingWith");
        }
        final byte[] bytes = encode(prefix);
        return KeyRange.prefix(isUnescaped() ? bytes : Arrays.copyOf(bytes, bytes.length - KeyParts.END_BYTES)).encodedAs(encodingOf(bytes));
    }

    List<String> partEncodings() {
        return partEncodings;
    }

    /** Returns true if this codec encodes a single string or byte array. Outside a tuple, such a key is stored without escapes. */
    boolean isUnescaped() {
        return standaloneCodec != null;
    }

    private byte[] encodeTuplePart(final K key) {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        write(key, out);
        return out.toByteArray();
    }

    private void write(final K key, final ByteArrayOutputStream out) {
        writer.accept(Objects.requireNonNull(key, "a key, or a part of one, is null"), out);
    }
}
