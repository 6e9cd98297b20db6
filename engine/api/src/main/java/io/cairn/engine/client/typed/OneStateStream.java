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
import java.util.stream.StreamSupport;

/**
 * A stream over one state of a store. It tells its source two things that the streams of the JDK do not: how many rows {@code skip}, {@code limit}
 * and {@code findFirst} want, and that a terminal operation has ended, even early or by an exception. So only a stream that is read through its
 * iterator or spliterator, or as a stream of primitives, can be abandoned with its version. Not thread-safe.
 */
public final class OneStateStream<T> implements Stream<T> {
    private final Stream<T> stream;
    private final StreamRows<?> source;
    private final Stage stage;

    /** How the elements correspond to the source's rows. */
    private enum Stage {
        /** They are its rows. */
        SOURCE,
        /** There is one for each row, but the application's function may expect to see the skipped ones. */
        MAPPED,
        OTHER
    }

    private OneStateStream(final Stream<T> stream, final StreamRows<?> source, final Stage stage) {
        this.stream = stream;
        this.source = source;
        this.stage = stage;
    }

    public static <R, T> Stream<T> of(final StreamRows.Opener<R> opener, final Function<R, T> decoder) {
        final StreamRows<R> source = new StreamRows<>(opener);
        return new OneStateStream<>(StreamSupport.stream(source, false).onClose(source::close).map(decoder), source, Stage.SOURCE);
    }

    private <R> Stream<R> then(final Stream<R> next) {
        return new OneStateStream<>(next, source, Stage.OTHER);
    }

    private void limitSource(final long count) {
        if (stage != Stage.OTHER) {
            source.limit(count);
        }
    }

    private <R> R run(final Supplier<R> terminalOperation) {
        source.attend();
        try {
            return terminalOperation.get();
        } finally {
            source.close();
        }
    }

    private Optional<T> first(final Function<Stream<T>, Optional<T>> find) {
        // A stream that was used before throws here, so that it cannot shorten the source of its successor.
        final Stream<T> unused = stream.map(Function.identity());
        limitSource(1);
        return run(() -> find.apply(unused));
    }

    @Override
    public Stream<T> skip(final long count) {
        if (stage != Stage.SOURCE || count < 0) {
            return then(stream.skip(count));
        }
        // Like any operation, this one must leave the stream before it unusable.
        final Stream<T> rest = stream.map(Function.identity());
        source.skip(count);
        return new OneStateStream<>(rest, source, stage);
    }

    @Override
    public boolean isParallel() {
        return stream.isParallel();
    }

    @Override
    public Stream<T> filter(final Predicate<? super T> predicate) {
        return then(stream.filter(predicate));
    }

    @Override
    public <R> Stream<R> map(final Function<? super T, ? extends R> mapper) {
        return new OneStateStream<>(stream.map(mapper), source, stage == Stage.OTHER ? stage : Stage.MAPPED);
    }

    @Override
    public IntStream mapToInt(final ToIntFunction<? super T> mapper) {
        return stream.mapToInt(mapper);
    }

    @Override
    public LongStream mapToLong(final ToLongFunction<? super T> mapper) {
        return stream.mapToLong(mapper);
    }

    @Override
    public DoubleStream mapToDouble(final ToDoubleFunction<? super T> mapper) {
        return stream.mapToDouble(mapper);
    }

    @Override
    public <R> Stream<R> flatMap(final Function<? super T, ? extends Stream<? extends R>> mapper) {
        return then(stream.flatMap(mapper));
    }

    @Override
    public IntStream flatMapToInt(final Function<? super T, ? extends IntStream> mapper) {
        return stream.flatMapToInt(mapper);
    }

    @Override
    public LongStream flatMapToLong(final Function<? super T, ? extends LongStream> mapper) {
        return stream.flatMapToLong(mapper);
    }

    @Override
    public DoubleStream flatMapToDouble(final Function<? super T, ? extends DoubleStream> mapper) {
        return stream.flatMapToDouble(mapper);
    }

    @Override
    public Stream<T> distinct() {
        return then(stream.distinct());
    }

    @Override
    public Stream<T> sorted() {
        return then(stream.sorted());
    }

    @Override
    public Stream<T> sorted(final Comparator<? super T> comparator) {
        return then(stream.sorted(comparator));
    }

    @Override
    public Stream<T> peek(final Consumer<? super T> action) {
        return then(stream.peek(action));
    }

    @Override
    public Stream<T> limit(final long sizeMax) {
        final Stream<T> limited = stream.limit(sizeMax);
        limitSource(sizeMax);
        return new OneStateStream<>(limited, source, stage);
    }

    @Override
    public Stream<T> takeWhile(final Predicate<? super T> predicate) {
        return then(stream.takeWhile(predicate));
    }

    @Override
    public Stream<T> dropWhile(final Predicate<? super T> predicate) {
        return then(stream.dropWhile(predicate));
    }

    @Override
    public void forEach(final Consumer<? super T> action) {
        run(() -> {
            stream.forEach(action);
            return null;
        });
    }

    @Override
    public void forEachOrdered(final Consumer<? super T> action) {
        run(() -> {
            stream.forEachOrdered(action);
            return null;
        });
    }

    @Override
    public Object[] toArray() {
        return run(stream::toArray);
    }

    @Override
    public <A> A[] toArray(final IntFunction<A[]> generator) {
        return run(() -> stream.toArray(generator));
    }

    @Override
    public T reduce(final T identity, final BinaryOperator<T> accumulator) {
        return run(() -> stream.reduce(identity, accumulator));
    }

    @Override
    public Optional<T> reduce(final BinaryOperator<T> accumulator) {
        return run(() -> stream.reduce(accumulator));
    }

    @Override
    public <U> U reduce(final U identity, final BiFunction<U, ? super T, U> accumulator, final BinaryOperator<U> combiner) {
        return run(() -> stream.reduce(identity, accumulator, combiner));
    }

    @Override
    public <R> R collect(final Supplier<R> supplier, final BiConsumer<R, ? super T> accumulator, final BiConsumer<R, R> combiner) {
        return run(() -> stream.collect(supplier, accumulator, combiner));
    }

    @Override
    public <R, A> R collect(final Collector<? super T, A, R> collector) {
        return run(() -> stream.collect(collector));
    }

    @Override
    public Optional<T> min(final Comparator<? super T> comparator) {
        return run(() -> stream.min(comparator));
    }

    @Override
    public Optional<T> max(final Comparator<? super T> comparator) {
        return run(() -> stream.max(comparator));
    }

    @Override
    public long count() {
        return run(stream::count);
    }

    @Override
    public boolean anyMatch(final Predicate<? super T> predicate) {
        return run(() -> stream.anyMatch(predicate));
    }

    @Override
    public boolean allMatch(final Predicate<? super T> predicate) {
        return run(() -> stream.allMatch(predicate));
    }

    @Override
    public boolean noneMatch(final Predicate<? super T> predicate) {
        return run(() -> stream.noneMatch(predicate));
    }

    @Override
    public Optional<T> findFirst() {
        return first(Stream::findFirst);
    }

    @Override
    public Optional<T> findAny() {
        return first(Stream::findAny);
    }

    @Override
    public Iterator<T> iterator() {
        return stream.iterator();
    }

    @Override
    public Spliterator<T> spliterator() {
        return stream.spliterator();
    }

    @Override
    public Stream<T> sequential() {
        return new OneStateStream<>(stream.sequential(), source, stage);
    }

    @Override
    public Stream<T> parallel() {
        return new OneStateStream<>(stream.parallel(), source, stage);
    }

    @Override
    public Stream<T> unordered() {
        return new OneStateStream<>(stream.unordered(), source, stage);
    }

    @Override
    public Stream<T> onClose(final Runnable handler) {
        return new OneStateStream<>(stream.onClose(handler), source, stage);
    }

    @Override
    public void close() {
        stream.close();
    }
}
