package io.cairn.engine.client;

import java.lang.constant.Constable;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** The result of a call that returns several rows from a codec that reuses its object. It decodes an element each time that it is taken. */
final class DecodingList<T> extends AbstractList<T> implements RandomAccess {
    private final List<Supplier<T>> elements = new ArrayList<>();

    private DecodingList(final int size, final IntFunction<T> decoder) {
        for (int i = 0; i < size; i++) {
            final int position = i;
            elements.add(() -> decoder.apply(position));
        }
    }

    /** Returns the decoded keys or values, or a list that decodes each again if they share an object. */
    static <T> List<T> ifShared(final List<T> decoded, final IntFunction<T> decoder) {
        return sharesObject(decoded, element -> element) ? new DecodingList<>(decoded.size(), decoder) : decoded;
    }

    /** Like {@link #ifShared}, for rows. */
    static <K, V> List<Map.Entry<K, V>> ifRowsShare(final List<Map.Entry<K, V>> decoded, final IntFunction<Map.Entry<K, V>> decoder) {
        final boolean isShared = sharesObject(decoded, Map.Entry::getKey) || sharesObject(decoded, Map.Entry::getValue);
        return isShared ? new DecodingList<>(decoded.size(), decoder) : decoded;
    }

    private static <T> boolean sharesObject(final List<T> decoded, final Function<T, Object> part) {
        Object previous = null;
        for (final T element : decoded) {
            final Object object = part.apply(element);
            // Strings, boxed numbers and enums are shared, but never overwritten.
            if (object == null || object instanceof Constable) {
                continue;
            }
            if (object == previous) {
                return true;
            }
            previous = object;
        }
        return false;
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
