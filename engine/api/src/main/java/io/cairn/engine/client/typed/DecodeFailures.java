package io.cairn.engine.client.typed;

import io.cairn.engine.client.Codec;

import java.util.HexFormat;

/** Adds the table and the key to the exception of a codec. */
public final class DecodeFailures {
    private static final int KEY_TEXT_LENGTH_MAX = 100;

    private DecodeFailures() {
    }

    public static RuntimeException ofKey(final String table, final byte[] key, final Codec<?> codec, final RuntimeException cause) {
        return newException("table '" + table + "': the key " + formatKey(key), codec, cause);
    }

    public static RuntimeException ofValue(final String table, final Object key, final Codec<?> codec, final RuntimeException cause) {
        return newException("table '" + table + "': the value of the key " + formatKey(key), codec, cause);
    }

    public static String formatKey(final Object key) {
        final String text = key instanceof byte[] bytes ? "0x" + HexFormat.of().formatHex(bytes) : "'" + key + "'";
        return text.length() <= KEY_TEXT_LENGTH_MAX ? text : text.substring(0, KEY_TEXT_LENGTH_MAX) + "...";
    }

    /** Keeps the type of a {@link NumberFormatException}, and of any exception from a codec without a name. */
    private static RuntimeException newException(final String what, final Codec<?> codec, final RuntimeException cause) {
        final String reason = cause.getClass() == IllegalArgumentException.class ? cause.getMessage() : cause.toString();
        final String message = (what + " cannot be decoded: " + reason).replaceAll("\\s*\\R\\s*", " ");
        if (cause instanceof NumberFormatException) {
            final RuntimeException failure = new NumberFormatException(message);
            failure.initCause(cause);
            return failure;
        }
        if (codec.name() != null || cause.getClass() == IllegalArgumentException.class) {
            return new IllegalArgumentException(message, cause);
        }
        cause.addSuppressed(new IllegalArgumentException(message));
        return cause;
    }
}
