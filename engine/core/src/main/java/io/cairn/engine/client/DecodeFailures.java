package io.cairn.engine.client;

import java.util.HexFormat;

/** Adds the table and the key to the exception of a codec. */
final class DecodeFailures {
    private static final int KEY_TEXT_LENGTH_MAX = 100;

    private DecodeFailures() {
    }

    static RuntimeException ofKey(final String table, final byte[] key, final Codec<?> codec, final RuntimeException cause) {
        return newException("table '" + table + "': the key " + formatKey(key), codec, cause);
    }

    static RuntimeException ofValue(final String table, final Object key, final Codec<?> codec, final RuntimeException cause) {
        return newException("table '" + table + "': the value of the key " + formatKey(key), codec, cause);
    }

    static String formatKey(final Object key) {
        final String text = key instanceof byte[] bytes ? "0x" + HexFormat.of().formatHex(bytes) : "'" + key + "'";
        return text.length() <= KEY_TEXT_LENGTH_MAX ? text : text.substring(0, KEY_TEXT_LENGTH_MAX) + "...";
    }

    /** Keeps the exception's type wherever a program written before codecs had names may catch it. */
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
