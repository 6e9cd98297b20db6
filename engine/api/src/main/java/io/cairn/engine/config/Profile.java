package io.cairn.engine.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** A named set of configuration values, shipped as a properties file in the jar. Keys that a profile does not set keep their defaults. */
public final class Profile {
    /** The profile that is used if none is selected. */
    public static final String DEFAULT_NAME = "balanced";

    private static final String DESCRIPTION = "profile.description";
    private static final List<String> NAMES = List.of("balanced", "low-latency", "throughput", "durable", "small");
    private static final Map<String, Profile> LOADED = new ConcurrentHashMap<>();

    private final String name;
    private final String description;
    private final Map<String, String> values;

    private Profile(final String name, final String description, final Map<String, String> values) {
        this.name = name;
        this.description = description;
        this.values = values;
    }

    /** Returns the names of the built-in profiles, the default first. */
    public static List<String> names() {
        return NAMES;
    }

    /**
     * Returns the built-in profile with the given name, ignoring case.
     *
     * @throws ConfigException if there is no such profile.
     */
    public static Profile named(final String written) {
        final String name = ConfigKey.canonicalName(String.valueOf(written));
        if (!NAMES.contains(name)) {
            throw new ConfigException(
                "unknown profile '" + written + "'" + Spelling.suggestion(name, NAMES) + "; shipped are " + String.join(", ", NAMES));
        }
        return LOADED.computeIfAbsent(name, Profile::load);
    }

    private static Profile load(final String name) {
        final Properties properties = new Properties();
        try (InputStream stream = Profile.class.getResourceAsStream(name + ".properties");
            Reader reader = new InputStreamReader(stream, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (final IOException ex) {
            throw new ConfigException("profile " + name + " cannot be read from the jar: " + ex.getMessage());
        }
        final Map<String, String> values = new TreeMap<>();
        properties.stringPropertyNames().forEach(key -> values.put(key, properties.getProperty(key).strip()));
        final String description = values.remove(DESCRIPTION);
        return new Profile(name, description == null ? "" : description, Map.copyOf(values));
    }

    /** Returns the profile's name. */
    public String name() {
        return name;
    }

    /** Returns a one-sentence description of the profile's purpose. */
    public String description() {
        return description;
    }

    /** Returns the values that the profile sets, by key name. */
    public Map<String, String> values() {
        return values;
    }
}
