package io.cairn.engine.client.attempt;

import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What indexes need of a table whose reads are no conditions.
 *
 * @param <T> the public type of a table within a transaction, on which this package must not depend.
 */
public interface UncheckedView<T> {
    /** Returns the same table with reads that are conditions. */
    T checked();

    /**
     * Runs several reads in a transaction of their own, which sees this one's writes. They may run more than once, and must not write.
     *
     * @param maySkipLater tells afterwards whether later calls may skip the ranges in which these reads found only rows that the writes hide.
     */
    <R> R readTogether(Function<T, R> reads, BooleanSupplier maySkipLater);
}
