package io.cairn.streams;

import org.apache.kafka.streams.errors.StreamsException;
import org.apache.kafka.streams.processor.StateStore;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects the features of the Kafka Streams version on the class path. This module is compiled against the newest supported version, so code that
 * uses a newer API must first check one of these constants.
 *
 * <p>The bytecode verifier must not load a class that implements a newer interface either. Return a new instance of one directly, as an interface
 * type. For a conditional or switch expression, javac 25 records the branches' common superclass, and the verifier loads each branch to check it.
 */
final class KafkaRuntime {
    /** True from Kafka 4.3, where stores manage their own changelog offsets and values may have headers. */
    static final boolean HAS_STORE_OFFSETS = hasStoreMethod("committedOffset");
    /** True from Kafka 4.4, which has transactional stores and queries with an isolation level. */
    static final boolean HAS_TRANSACTIONS = hasStoreMethod("approximateNumUncommittedBytes");
    /** True if Kafka Streams skips expired records when it restores a store that reports its retention. Some patch releases from 4.2 on do this. */
    static final boolean HAS_RETENTION_HINT = findClass("org.apache.kafka.streams.state.internals.WithRetentionPeriod") != null;

    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\b.*");
    private static final int NEWEST_MINOR = 4;
    /** Confluent Platform 7.9 contains Kafka 3.9, and 8.x contains 4.x. */
    private static final int CONFLUENT_MAJOR_OFFSET = 4;
    private static final String UNSUPPORTED_REASON = unsupportedReason();

    private KafkaRuntime() {
    }

    /** Throws a {@code StreamsException} if the Kafka version is unsupported, Agrona is missing, or a required JVM flag is not set. */
    static void check() {
        if (UNSUPPORTED_REASON != null) {
            throw new StreamsException(UNSUPPORTED_REASON);
        }
    }

    private static String unsupportedReason() {
        final String version = version();
        if (version != null && !isSupported(version)) {
            return "Cairn's state stores work with Kafka Streams 3.9 and 4.0 to 4." + NEWEST_MINOR + ", but the class path has " + version;
        }
        final Class<?> agrona = findClass("org.agrona.UnsafeApi");
        if (agrona == null) {
            return "Cairn's state stores need Agrona 2 on the class path: add cairn-kafka-streams with all of its dependencies";
        }
        final Module module = agrona.getModule();
        return Object.class.getModule().isExported("jdk.internal.misc", module) ? null :
            "Cairn's state stores need a JVM flag: add --add-exports java.base/jdk.internal.misc=" +
                (module.isNamed() ? module.getName() : "ALL-UNNAMED");
    }

    static boolean isSupported(final String version) {
        final Matcher matcher = VERSION.matcher(version);
        if (!matcher.matches()) {
            return false;
        }
        final boolean isConfluent = version.endsWith("-ccs") || version.endsWith("-ce");
        final int major = Integer.parseInt(matcher.group(1)) - (isConfluent ? CONFLUENT_MAJOR_OFFSET : 0);
        final int minor = Integer.parseInt(matcher.group(2));
        return switch (major) {
            case 3 -> minor == 9;
            case 4 -> minor <= NEWEST_MINOR;
            default -> false;
        };
    }

    /** Returns the version of Kafka Streams, or null if its jar was repackaged without the version file. */
    private static String version() {
        try (InputStream file = StateStore.class.getResourceAsStream("/kafka/kafka-streams-version.properties")) {
            final Properties properties = new Properties();
            if (file != null) {
                properties.load(file);
            }
            final String version = properties.getProperty("version");
            return version == null ? null : version.strip();
        } catch (final IOException unreadable) {
            return null;
        }
    }

    private static boolean hasStoreMethod(final String name) {
        return Arrays.stream(StateStore.class.getMethods()).map(Method::getName).anyMatch(name::equals);
    }

    private static Class<?> findClass(final String name) {
        try {
            return Class.forName(name, false, KafkaRuntime.class.getClassLoader());
        } catch (final ClassNotFoundException absent) {
            return null;
        }
    }

    /** Reads a private field of a Kafka Streams object by reflection. */
    static Object read(final Object owner, final String name) {
        try {
            return field(owner, name).get(owner);
        } catch (final ReflectiveOperationException | RuntimeException ex) {
            throw unknownBuild(owner, name, ex);
        }
    }

    /** Sets a private field of a Kafka Streams object by reflection. */
    static void write(final Object owner, final String name, final Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (final ReflectiveOperationException | RuntimeException ex) {
            throw unknownBuild(owner, name, ex);
        }
    }

    private static Field field(final Object owner, final String name) throws NoSuchFieldException {
        final Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static StreamsException unknownBuild(final Object owner, final String name, final Exception cause) {
        return new StreamsException("Cairn's state stores cannot access " + owner.getClass().getSimpleName() + "." + name +
            " in this build of Kafka Streams: use an Apache release from 3.9 to 4." + NEWEST_MINOR, cause);
    }
}
