package io.cairn.engine.client;

import java.util.Objects;
import java.util.regex.Pattern;

/** Implements {@link Codec#of(String, Codec.Conversion, Codec.Conversion)}. */
record NamedCodec<T>(String name, Codec.Conversion<? super T, byte[]> encoder, Codec.Conversion<byte[], ? extends T> decoder) implements Codec<T> {
    NamedCodec {
        checkName(name);
    }

    static String checkName(final String name) {
        if (!Pattern.matches("[!-~]{1,200}", Objects.requireNonNull(name, "name"))) {
            throw new IllegalArgumentException("'" + name + "' cannot name a codec; use 1 to 200 printable ASCII characters without spaces");
        }
        return name;
    }

    @Override
    public byte[] encode(final T value) {
        return apply(encoder, value);
    }

    @Override
    public T decode(final byte[] bytes) {
        return apply(decoder, bytes);
    }

    private <A, B> B apply(final Conversion<A, B> conversion, final A input) {
        try {
            return conversion.apply(input);
        } catch (final RuntimeException ex) {
            throw ex;
        } catch (final Exception ex) {
            throw new IllegalArgumentException("the codec '" + name + "' failed with " + ex, ex);
        }
    }
}
