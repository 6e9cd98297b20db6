package io.cairn.bench.weather;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Knows what the store has acknowledged, and judges its answers. Each row is written once, with a value that follows from its number, so that no
 * later write hides a lost one. One counter shows writes that were applied twice or out of order. Thread-safe.
 */
final class AnswerChecker {
    private static final int VALUE_LENGTH = 10_000;

    private final List<Long> rows = new ArrayList<>();
    private final Set<Long> counts = new HashSet<>();
    private long incrementsBegun;
    private long countMax;
    private String firstWrong;

    static byte[] key(final long row) {
        return ByteBuffer.allocate(Long.BYTES).putLong(row).array();
    }

    static byte[] value(final long row) {
        final byte[] value = new byte[VALUE_LENGTH];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    synchronized void onPut(final long row) {
        rows.add(row);
    }

    synchronized List<Long> acknowledgedRows() {
        return List.copyOf(rows);
    }

    /** Judges the read of a row that was acknowledged before the read began. */
    synchronized void onGet(final long row, final byte[] value) {
        if (!Arrays.equals(value(row), value)) {
            onWrong("the acknowledged row " + row + (value == null ? " is missing" : " has another value"));
        }
    }

    /** Returns the least count that an increment which begins now may return. */
    synchronized long beginIncrement() {
        incrementsBegun++;
        return countMax + 1;
    }

    synchronized void onIncrement(final long countMin, final long count) {
        if (count < countMin || count > incrementsBegun) {
            onWrong("an increment returned " + count + " instead of " + countMin + " to " + incrementsBegun);
        } else if (!counts.add(count)) {
            onWrong("two increments returned " + count);
        }
        countMax = Math.max(countMax, count);
    }

    private void onWrong(final String description) {
        if (firstWrong == null) {
            firstWrong = description;
        }
    }

    synchronized Optional<String> firstWrong() {
        return Optional.ofNullable(firstWrong);
    }
}
