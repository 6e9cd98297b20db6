package io.cairn.engine.client;

import net.openhft.chronicle.bytes.BytesMarshallable;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Converts the values of a {@link TypedTable} to and from bytes. Two functions are enough to adapt any format:
 *
 * <pre>{@code
 * Codec<URI> links = Codec.STRING.map(URI::toString, URI::create);
 * }</pre>
 *
 * <p>A codec must be thread-safe. It is never passed null.
 *
 * @param <T> the type of the values.
 */
public interface Codec<T> {
    /** Passes byte arrays through without copying them. */
    Codec<byte[]> BYTES = of(Function.identity(), Function.identity());
    /** Stores strings as UTF-8. Throws {@link IllegalArgumentException} for an unpaired surrogate, or for stored bytes that are not UTF-8. */
    Codec<String> STRING = of(Utf8::encode, Utf8::decode);
    /** Stores numbers as decimal text, the format that {@link KeyValueTable#increment} uses. */
    Codec<Long> DECIMAL = STRING.map(String::valueOf, Long::valueOf);

    /** Converts a value to the bytes to store. */
    byte[] encode(T value);

    /** Converts stored bytes to a value. */
    T decode(byte[] bytes);

    /** Returns a codec that calls the two functions. */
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
     * Returns a codec for chronicle-bytes objects, which calls {@code writeMarshallable} and {@code readMarshallable}. A class that relies on their
     * default, reflective implementation needs {@code --add-opens java.base/java.lang.reflect=ALL-UNNAMED}.
     *
     * @param factory creates the empty object that {@code readMarshallable} fills.
     */
    static <T extends BytesMarshallable> Codec<T> marshallable(final Supplier<T> factory) {
        return new MarshallableCodec<>(factory);
    }

    /** Returns a codec for another type, which is converted to and from this codec's type. */
    default <U> Codec<U> map(final Function<? super U, ? extends T> toStored, final Function<? super T, ? extends U> fromStored) {
        return of(value -> encode(toStored.apply(value)), bytes -> fromStored.apply(decode(bytes)));
    }
}
