package io.cairn.engine.client;

import io.cairn.engine.client.typed.IndexDefinition;

/** Shows the contents of an index to the tests of other packages. */
public final class IndexDefinitions {
    private IndexDefinitions() {
    }

    public static <V> IndexDefinition<V, ?> of(final Index<V, ?> index) {
        return index.definition();
    }
}
