package io.cairn.engine.client.typed;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.Transaction;
import io.cairn.fsm.ApplyStatus;

import java.util.regex.Pattern;

import static java.nio.charset.StandardCharsets.US_ASCII;

/** Increments within a transaction, where the client computes the sum. */
public final class Increments {
    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,19}");

    private Increments() {
    }

    /** Reads the number through one view of a table, and writes the sum through another. */
    public static long apply(final Transaction source, final Transaction target, final byte[] key, final long delta) {
        final long sum = add(source.get(key), delta);
        target.putKeepingExpiry(key, Codec.DECIMAL.encode(sum));
        return sum;
    }

    /** Fails with the statuses of the state machine's own increment. */
    private static long add(final byte[] stored, final long delta) {
        final String text = stored == null ? "0" : new String(stored, US_ASCII);
        try {
            if (NUMBER.matcher(text).matches()) {
                return Math.addExact(Long.parseLong(text), delta);
            }
        } catch (final ArithmeticException ex) {
            throw new KeyValueException(ApplyStatus.OVERFLOW);
        } catch (final NumberFormatException ex) {
            // Nineteen digits can exceed a long.
        }
        throw new KeyValueException(ApplyStatus.NOT_A_NUMBER);
    }
}
