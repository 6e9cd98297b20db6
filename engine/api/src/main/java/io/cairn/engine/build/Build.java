package io.cairn.engine.build;

import io.cairn.fsm.rules.FeatureLevel;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/**
 * The version and the commit that this program was built from, as Maven recorded them.
 *
 * @param commit ends with {@code -modified} if the sources differed from it, and is {@value #UNKNOWN} for a build outside git.
 */
public record Build(String version, String commit) {
    public static final String UNKNOWN = "unknown";
    public static final Build CURRENT = of(load());

    private static Properties load() {
        final Properties properties = new Properties();
        try (InputStream in = Build.class.getResourceAsStream("build.properties")) {
            if (in != null) {
                properties.load(in);
            }
        } catch (final IOException unreadable) {
            // A node must start even if it cannot name itself.
        }
        return properties;
    }

    static Build of(final Properties properties) {
        return new Build(value(properties, "version"), value(properties, "commit"));
    }

    private static String value(final Properties properties, final String name) {
        final String value = properties.getProperty(name, "");
        return value.isEmpty() ? UNKNOWN : value;
    }

    /** Returns, for example, {@code 1.2.3 (commit 0123abcd, feature level 8)}. The level is the highest that this program supports. */
    @Override
    public String toString() {
        return version + " (commit " + commit + ", feature level " + FeatureLevel.CURRENT + ")";
    }
}
