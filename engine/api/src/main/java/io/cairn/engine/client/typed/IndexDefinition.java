package io.cairn.engine.client.typed;

import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;

import java.util.function.Function;

/** The contents of an {@link Index}, which does not show them to applications. */
public record IndexDefinition<V, I>(String name, KeyCodec<I> keys, Function<? super V, ? extends I> function, boolean isUnique, boolean isDeferred) {
    /** Returns the encoded key of a value, or null if the value is not in the index. */
    public byte[] keyOf(final V value) {
        final I key = function.apply(value);
        return key == null ? null : keys.encode(key);
    }
}
