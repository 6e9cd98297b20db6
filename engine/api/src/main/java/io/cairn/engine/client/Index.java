package io.cairn.engine.client;

import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.fsm.key.RangeBounds;

import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The definition of a secondary index: a name, and a function from a row's value to a key. Pass it to
 * {@link KeyValueStore#table(String, KeyCodec, Codec, java.util.List)}, and look rows up through {@link TypedTable#by}. Immutable.
 *
 * <pre>{@code
 * Index<User, String> byEmail = Index.unique("email", KeyCodec.STRING, User::email);
 * TypedTable<Long, User> users = store.table("users", KeyCodec.LONG, userCodec, List.of(byEmail));
 * Map.Entry<Long, User> ada = users.by(byEmail).get("ada@example.com");
 * }</pre>
 *
 * <p>The function must be thread-safe and depend on nothing but the value. If it returns null, the row is not in the index. The store records only
 * the index's name, its codec's name and whether it is unique, so give the index a new name whenever you change the function.
 *
 * @param <V> the type of the table's values.
 * @param <I> the type of the index's keys.
 */
public final class Index<V, I> {
    private static final Pattern NAME = Pattern.compile("[!-~]{1,64}");

    private final IndexDefinition<V, I> definition;

    private Index(
        final String name,
        final KeyCodec<I> keys,
        final Function<? super V, ? extends I> function,
        final boolean isUnique,
        final boolean isDeferred) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("'" + name + "' cannot name an index; use 1 to 64 printable ASCII characters without spaces");
        }
        if (keys.name() == null) {
            throw new IllegalArgumentException("index '" + name + "': the codec of its keys has no name to record; add .named(\"...\")");
        }
        definition = new IndexDefinition<>(name, keys, Objects.requireNonNull(function, "function"), isUnique, isDeferred);
    }

    /**
     * Defines an index in which any number of rows may have the same key.
     *
     * @param name 1 to 64 printable ASCII characters without spaces.
     */
    public static <V, I> Index<V, I> of(final String name, final KeyCodec<I> keys, final Function<? super V, ? extends I> function) {
        return new Index<>(name, keys, function, false, false);
    }

    /** Defines an index with at most one row for each key. A write that would add a second throws {@link DuplicateKeyException}. */
    public static <V, I> Index<V, I> unique(final String name, final KeyCodec<I> keys, final Function<? super V, ? extends I> function) {
        return new Index<>(name, keys, function, true, false);
    }

    /** Returns a copy that opening the table does not build. Writes maintain it at once; call {@link TableIndex#build()} on a thread of yours. */
    public Index<V, I> deferred() {
        return new Index<>(name(), definition.keys(), definition.function(), definition.isUnique(), true);
    }

    /** Returns the index's name. */
    public String name() {
        return definition.name();
    }

    /** Returns the range of one key of this index, which a table refuses. The index's {@link KeyCodec} makes all other ranges. */
    public KeyRange equalTo(final I key) {
        final KeyCodec<I> keys = definition.keys();
        final byte[] bytes = keys.encode(key);
        return KeyRange.between(bytes, RangeBounds.successor(bytes))
            .encodedAs(new RangeEncoding(keys.partEncodings(), keys.isUnescaped() ? RangeEncoding.Keys.PLAIN : RangeEncoding.Keys.ANY, name()));
    }

    IndexDefinition<V, I> definition() {
        return definition;
    }
}
