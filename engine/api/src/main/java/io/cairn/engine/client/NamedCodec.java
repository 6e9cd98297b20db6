package io.cairn.engine.client;

import io.cairn.engine.client.typed.CodecNames;

/** Implements {@link Codec#of(String, Codec.Conversion, Codec.Conversion)}. */
record NamedCodec<T>(String name, Codec.Conversion<? super T, byte[]> encoder, Codec.Conversion<byte[], ? extends T> decoder) implements Codec<T> {
    NamedCodec {
        CodecNames.check(name);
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
