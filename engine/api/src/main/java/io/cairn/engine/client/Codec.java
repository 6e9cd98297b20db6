package io.cairn.engine.client;

import net.openhft.chronicle.bytes.BytesMarshallable;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Converts the values of a {@link TypedTable} to and from bytes. A name and two functions are enough to adapt any format:
 *
 * <pre>{@code
 * Codec<URI> links = Codec.STRING.map(URI::toString, URI::create).named("uri");
 * Codec<User> users = Codec.of("user-json", mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, User.class));
 * }</pre>
 *
 * <p>A codec must be thread-safe. It is never passed null.
 *
 * <p>A codec may reuse, for each thread, the array that {@code encode} returns and the object that {@code decode} returns, as a flyweight does. Such
 * an object is valid until the thread's next call of a table, an index or a transaction with that codec, or until it takes another element of a
 * result. Copy what you need for longer.
 * <ul>
 * <li>You may change the object and pass it to a write. After a typed table's {@code put} has returned, it holds the value that was written. Only
 * {@code asMap().merge} needs two values at once, so pass it a copy. It throws {@link IllegalArgumentException} otherwise.</li>
 * <li>Streams, iterators and the lists of calls such as {@code scan}, {@code multiGet} and {@code findAll} fill the object as you take each element.
 * To collect, sort or serialize the elements, copy them.</li>
 * <li>{@code asMap()} compares that object by its encoding, or by its {@code hashCode} if the encoding varies.</li>
 * <li>Reuse one whole object or nothing. Different objects must not share parts that {@code decode} overwrites, and a table's values, its keys and
 * each part of a tuple need objects of their own.</li>
 * </ul>
 *
 * @param <T> the type of the values.
 */
public interface Codec<T> {
    /** Passes byte arrays through without copying them. */
    Codec<byte[]> BYTES = of("bytes", bytes -> bytes, bytes -> bytes);
    /** Stores strings as UTF-8. Throws {@link IllegalArgumentException} for an unpaired surrogate, or for stored bytes that are not UTF-8. */
    Codec<String> STRING = of("string", Utf8::encode, Utf8::decode);
    /** Stores numbers as decimal text, the format that {@link KeyValueTable#increment} uses. */
    Codec<Long> DECIMAL = STRING.<Long>map(String::valueOf, Long::valueOf).named("decimal");

    /** A function that may throw checked exceptions. */
    @FunctionalInterface
    interface Conversion<A, B> {
        /** Converts the input. */
        B apply(A input) throws Exception;
    }

    /** Converts a value to the bytes to store. */
    byte[] encode(T value);

    /** Converts stored bytes to a value. */
    T decode(byte[] bytes);

    /**
     * Returns the name of the stored format, which {@link KeyValueStore#table(String, KeyCodec, Codec)} records and compares; null if there is none.
     */
    default String name() {
        return null;
    }

    /**
     * Returns this codec under the given name. Keep a name for as long as the codec can read all that was stored under it.
     *
     * @param name 1 to 200 printable ASCII characters without spaces.
     */
    default Codec<T> named(final String name) {
        return of(name, this::encode, this::decode);
    }

    /**
     * Returns a {@linkplain #named named} codec that calls the two functions. It throws their checked exceptions as the cause of an
     * {@link IllegalArgumentException}.
     */
    static <T> Codec<T> of(final String name, final Conversion<? super T, byte[]> encoder, final Conversion<byte[], ? extends T> decoder) {
        return new NamedCodec<>(name, encoder, decoder);
    }

    /** Returns a codec without a name that calls the two functions. */
    static <T> Codec<T> of(final Function<? super T, byte[]> encoder, final Function<byte[], ? extends T> decoder) {
        return new Codec<>() {
            @Override
            public byte[] encode(final T value) {
                return encoder.apply(value);
            }

            @Override
            public T decode(final byte[] bytes) {
                return decoder.apply(bytes);
            }
        };
    }

    /**
     * Returns a codec for chronicle-bytes objects, which calls {@code writeMarshallable} and {@code readMarshallable}. It has no name.
     * Start the JVM with {@code --add-opens java.base/java.lang.reflect=ALL-UNNAMED}. Otherwise the library logs an error, and the codec throws an
     * {@link IllegalStateException} for a class whose inaccessible fields it would read by reflection.
     *
     * <p>Fields are stored by position, without their names: if you reorder them, stored values are read into the wrong fields. The codec refuses to
     * encode a Java record, with an {@link IllegalArgumentException}, because it could not read it back.
     *
     * @param factory creates the empty object that {@code readMarshallable} fills.
     */
    static <T extends BytesMarshallable> Codec<T> marshallable(final Supplier<T> factory) {
        return new MarshallableCodec<>(factory);
    }

    /** Returns a codec for another type, which is converted to and from this codec's type. It has no name. */
    default <U> Codec<U> map(final Function<? super U, ? extends T> toStored, final Function<? super T, ? extends U> fromStored) {
        return of(value -> encode(toStored.apply(value)), bytes -> fromStored.apply(decode(bytes)));
    }
}
