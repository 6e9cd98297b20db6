package io.cairn.engine.client;

import net.openhft.chronicle.bytes.BytesMarshallable;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Converts the values of a {@link TypedTable} to bytes and back. Any format fits through two functions:
 *
 * <pre>{@code
 * Codec<URI> links = Codec.STRING.map(URI::toString, URI::create);
 * }</pre>
 *
 * <p>A codec is used by many threads at once, and is never given null.
 *
 * @param <T> type of the values.
 */
public interface Codec<T> {
    /** The array itself, without a copy. */
    Codec<byte[]> BYTES = of(Function.identity(), Function.identity());
    /** UTF-8. A lone surrogate, or stored bytes that are not UTF-8, throw {@link IllegalArgumentException}. */
    Codec<String> STRING = of(Utf8::encode, Utf8::decode);
    /** Decimal digits, which is the form that {@link KeyValueTable#increment} uses. */
    Codec<Long> DECIMAL = STRING.map(String::valueOf, Long::valueOf);

    /** @return the bytes to store. */
    byte[] encode(T value);

    /** @return the value that the stored bytes stand for. */
    T decode(byte[] bytes);

    /** @return a codec that calls the two functions. */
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
     * Binary records through chronicle-bytes. A record that leaves its fields to reflection needs
     * {@code --add-opens java.base/java.lang.reflect=ALL-UNNAMED}.
     *
     * @param factory makes an empty record, which {@code readMarshallable} then fills.
     * @return a codec that calls {@code writeMarshallable} and {@code readMarshallable}.
     */
    static <T extends BytesMarshallable> Codec<T> marshallable(final Supplier<T> factory) {
        return new MarshallableCodec<>(factory);
    }

    /** @return a codec for another type, which is stored as this one. */
    default <U> Codec<U> map(final Function<? super U, ? extends T> toStored, final Function<? super T, ? extends U> fromStored) {
        return of(value -> encode(toStored.apply(value)), bytes -> fromStored.apply(decode(bytes)));
    }
}
