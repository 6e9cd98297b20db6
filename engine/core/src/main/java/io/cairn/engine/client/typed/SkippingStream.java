package io.cairn.engine.client.typed;

import java.util.Comparator;
import java.util.Iterator;
import java.util.Optional;
import java.util.Spliterator;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collector;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A stream that passes a leading {@code skip} to its source, which the streams of the JDK cannot do. Not thread-safe. */
public final class SkippingStream<T> implements Stream<T> {
    private final LongFunction<Stream<T>> source;
    /** Null until the first operation. Like any stream, it refuses a second. */
    private Stream<T> rows;

    /** @param source returns the elements after so many, and reads nothing before its terminal operation. */
    public SkippingStream(final LongFunction<Stream<T>> source) {
        this.source = source;
    }

    private Stream<T> rows() {
        if (rows == null) {
            rows = source.apply(0);
        }
        return rows;
    }

    @Override
    public Stream<T> skip(final long count) {
        if (rows != null || count <= 0) {
            return rows().skip(count);
        }
        rows = source.apply(count);
        return rows.map(Function.identity());
    }

    @Override
    public boolean isParallel() {
        return rows != null && rows.isParallel();
    }

    @Override
    public Stream<T> filter(final Predicate<? super T> predicate) {
        return rows().filter(predicate);
    }

    @Override
    public <R> Stream<R> map(final Function<? super T, ? extends R> mapper) {
        return rows().map(mapper);
    }

    @Override
    public IntStream mapToInt(final ToIntFunction<? super T> mapper) {
        return rows().mapToInt(mapper);
    }

    @Override
    public LongStream mapToLong(final ToLongFunction<? super T> mapper) {
        return rows().mapToLong(mapper);
    }

    @Override
    public DoubleStream mapToDouble(final ToDoubleFunction<? super T> mapper) {
        return rows().mapToDouble(mapper);
    }

    @Override
    public <R> Stream<R> flatMap(final Function<? super T, ? extends Stream<? extends R>> mapper) {
        return rows().flatMap(mapper);
    }

    @Override
    public IntStream flatMapToInt(final Function<? super T, ? extends IntStream> mapper) {
        return rows().flatMapToInt(mapper);
    }

    @Override
    public LongStream flatMapToLong(final Function<? super T, ? extends LongStream> mapper) {
        return rows().flatMapToLong(mapper);
    }

    @Override
    public DoubleStream flatMapToDouble(final Function<? super T, ? extends DoubleStream> mapper) {
        return rows().flatMapToDouble(mapper);
    }

    @Override
    public Stream<T> distinct() {
        return rows().distinct();
    }

    @Override
    public Stream<T> sorted() {
        return rows().sorted();
    }

    @Override
    public Stream<T> sorted(final Comparator<? super T> comparator) {
        return rows().sorted(comparator);
    }

    @Override
    public Stream<T> peek(final Consumer<? super T> action) {
        return rows().peek(action);
    }

    @Override
    public Stream<T> limit(final long sizeMax) {
        return rows().limit(sizeMax);
    }

    @Override
    public Stream<T> takeWhile(final Predicate<? super T> predicate) {
        return rows().takeWhile(predicate);
    }

    @Override
    public Stream<T> dropWhile(final Predicate<? super T> predicate) {
        return rows().dropWhile(predicate);
    }

    @Override
    public void forEach(final Consumer<? super T> action) {
        rows().forEach(action);
    }

    @Override
    public void forEachOrdered(final Consumer<? super T> action) {
        rows().forEachOrdered(action);
    }

    @Override
    public Object[] toArray() {
        return rows().toArray();
    }

    @Override
    public <A> A[] toArray(final IntFunction<A[]> generator) {
        return rows().toArray(generator);
    }

    @Override
    public T reduce(final T identity, final BinaryOperator<T> accumulator) {
        return rows().reduce(identity, accumulator);
    }

    @Override
    public Optional<T> reduce(final BinaryOperator<T> accumulator) {
        return rows().reduce(accumulator);
    }

    @Override
    public <U> U reduce(final U identity, final BiFunction<U, ? super T, U> accumulator, final BinaryOperator<U> combiner) {
        return rows().reduce(identity, accumulator, combiner);
    }

    @Override
    public <R> R collect(final Supplier<R> supplier, final BiConsumer<R, ? super T> accumulator, final BiConsumer<R, R> combiner) {
        return rows().collect(supplier, accumulator, combiner);
    }

    @Override
    public <R, A> R collect(final Collector<? super T, A, R> collector) {
        return rows().collect(collector);
    }

    @Override
    public Optional<T> min(final Comparator<? super T> comparator) {
        return rows().min(comparator);
    }

    @Override
    public Optional<T> max(final Comparator<? super T> comparator) {
        return rows().max(comparator);
    }

    @Override
    public long count() {
        return rows().count();
    }

    @Override
    public boolean anyMatch(final Predicate<? super T> predicate) {
        return rows().anyMatch(predicate);
    }

    @Override
    public boolean allMatch(final Predicate<? super T> predicate) {
        return rows().allMatch(predicate);
    }

    @Override
    public boolean noneMatch(final Predicate<? super T> predicate) {
        return rows().noneMatch(predicate);
    }

    @Override
    public Optional<T> findFirst() {
        return rows().findFirst();
    }

    @Override
    public Optional<T> findAny() {
        return rows().findAny();
    }

    @Override
    public Iterator<T> iterator() {
        return rows().iterator();
    }

    @Override
    public Spliterator<T> spliterator() {
        return rows().spliterator();
    }

    @Override
    public Stream<T> sequential() {
        return rows().sequential();
    }

    @Override
    public Stream<T> parallel() {
        return rows().parallel();
    }

    @Override
    public Stream<T> unordered() {
        return rows().unordered();
    }

    @Override
    public Stream<T> onClose(final Runnable handler) {
        return rows().onClose(handler);
    }

    @Override
    public void close() {
        rows().close();
    }
}
