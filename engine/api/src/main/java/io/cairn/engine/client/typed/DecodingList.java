package io.cairn.engine.client.typed;

import java.io.Serial;
import java.io.Serializable;
import java.lang.constant.Constable;
import java.util.AbstractList;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * The result of a call that returns several rows, some of which share an object. That may be a constant or an object that the codec reuses, so it is
 * decoded each time that it is taken. All other objects are kept, with any change that the caller makes to them.
 */
public final class DecodingList<T> extends AbstractList<T> implements RandomAccess, Serializable {
    @Serial
    private static final long serialVersionUID = 1;

    private final transient List<Supplier<T>> elements = new ArrayList<>();

    private DecodingList(final int size, final IntFunction<T> decoder) {
        for (int i = 0; i < size; i++) {
            final int position = i;
            elements.add(() -> decoder.apply(position));
        }
    }

    /** Returns the decoded keys or values, or a modifiable list that decodes those again that share an object. */
    public static <T> List<T> ifShared(final List<T> decoded, final IntFunction<T> decoder) {
        final Set<Object> shared = sharedObjects(decoded, element -> element);
        return shared.isEmpty() ? decoded :
            new DecodingList<>(decoded.size(), i -> shared.contains(decoded.get(i)) ? decoder.apply(i) : decoded.get(i));
    }

    /** Like {@link #ifShared}, for an unmodifiable list of rows. A row keeps its own value if only its key is shared, and the other way round. */
    public static <K, V> List<Map.Entry<K, V>> ifRowsShare(final List<Map.Entry<K, V>> decoded, final IntFunction<Map.Entry<K, V>> decoder) {
        final Set<Object> keys = sharedObjects(decoded, Map.Entry::getKey);
        final Set<Object> values = sharedObjects(decoded, Map.Entry::getValue);
        if (keys.isEmpty() && values.isEmpty()) {
            return decoded;
        }
        return Collections.unmodifiableList(new DecodingList<>(decoded.size(), i -> {
            final Map.Entry<K, V> kept = decoded.get(i);
            final boolean sharesKey = keys.contains(kept.getKey());
            final boolean sharesValue = values.contains(kept.getValue());
            final Map.Entry<K, V> fresh = sharesKey || sharesValue ? decoder.apply(i) : kept;
            final K key = (sharesKey ? fresh : kept).getKey();
            final V value = (sharesValue ? fresh : kept).getValue();
            return key == kept.getKey() && value == kept.getValue() ? kept : new SimpleImmutableEntry<>(key, value);
        }));
    }

    private static <T> Set<Object> sharedObjects(final List<T> decoded, final Function<T, Object> part) {
        Set<Object> shared = Collections.emptySet();
        Object previous = null;
        for (final T element : decoded) {
            final Object object = part.apply(element);
            // Strings, boxed numbers and enums are shared, but never overwritten.
            if (object == null || object instanceof Constable) {
                continue;
            }
            if (object == previous) {
                shared = shared.isEmpty() ? Collections.newSetFromMap(new IdentityHashMap<>()) : shared;
                shared.add(object);
            }
            previous = object;
        }
        return shared;
    }

    @Serial
    private Object writeReplace() {
        return new ArrayList<>(this);
    }

    @Override
    public T get(final int index) {
        return elements.get(index).get();
    }

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    public T set(final int index, final T element) {
        final T before = get(index);
        elements.set(index, () -> element);
        return before;
    }

    @Override
    public void add(final int index, final T element) {
        elements.add(index, () -> element);
        modCount++;
    }

    @Override
    public T remove(final int index) {
        modCount++;
        return elements.remove(index).get();
    }
}
