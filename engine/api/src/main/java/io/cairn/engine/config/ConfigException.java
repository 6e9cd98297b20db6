package io.cairn.engine.config;

/** Thrown for an invalid configuration. The message is one line that names the key, its value, its origin and the allowed values. */
public final class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a one-line message. */
    public ConfigException(final String message) {
        super(message);
    }
}
