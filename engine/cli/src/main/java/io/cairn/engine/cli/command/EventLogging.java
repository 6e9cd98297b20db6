package io.cairn.engine.cli.command;

/**
 * Configures the SLF4J provider that logs node events to standard error. SLF4J reads these system properties once, before the first event. Defaults
 * never override properties set in {@code CAIRN_JVM_OPTS}.
 */
public final class EventLogging {
    /** The minimum level of the events to log. */
    public enum Level {
        /** Logs nothing. */
        OFF,
        /** Logs failures that stop a node. */
        ERROR,
        /** Also logs problems that need an operator's attention. */
        WARN,
        /** Also logs a node's lifecycle events. */
        INFO,
        /** Also logs details and the origins of errors. */
        DEBUG
    }

    private static final String PROVIDER = "slf4j.provider";
    private static final String NO_PROVIDER = "org.slf4j.helpers.NOP_FallbackServiceProvider";
    private static final String PREFIX = "org.slf4j.simpleLogger.";
    private static final String CAIRN_LEVEL_PROPERTY = PREFIX + "log.io.cairn";

    private EventLogging() {
    }

    /** Disables logging, so that a short command prints only its result and does not spend time loading a logging provider. */
    public static void hide() {
        setDefault("slf4j.internal.verbosity", Level.ERROR);
        setDefault(PROVIDER, NO_PROVIDER);
    }

    /**
     * Enables logging for a process that runs a node.
     *
     * @param level the level from the command line or configuration file; null if neither sets one.
     */
    public static void show(final Level level) {
        if (NO_PROVIDER.equals(System.getProperty(PROVIDER))) {
            System.clearProperty(PROVIDER);
        }
        if (level != null) {
            System.setProperty(CAIRN_LEVEL_PROPERTY, level.name());
        }
        setDefault(CAIRN_LEVEL_PROPERTY, Level.INFO);
        setDefault(PREFIX + "defaultLogLevel", Level.ERROR);
        setDefault(PREFIX + "showDateTime", true);
        setDefault(PREFIX + "dateTimeFormat", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX");
        setDefault(PREFIX + "showThreadName", false);
    }

    private static void setDefault(final String key, final Object value) {
        System.getProperties().putIfAbsent(key, value.toString());
    }
}
