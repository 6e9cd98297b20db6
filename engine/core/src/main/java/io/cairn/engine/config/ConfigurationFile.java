package io.cairn.engine.config;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;

/**
 * A parsed properties file, in any encoding that {@link SavedText} supports. Immutable.
 *
 * @hidden
 */
public final class ConfigurationFile {
    static final ConfigurationFile NONE = new ConfigurationFile(null, new Properties());

    private final Path path;
    private final Properties properties;

    private ConfigurationFile(final Path path, final Properties properties) {
        this.path = path;
        this.properties = properties;
    }

    /**
     * Reads a configuration file.
     *
     * @throws ConfigException if the file is missing or unreadable; the message names the file, the line if known, and the remedy.
     */
    public static ConfigurationFile read(final Path path) {
        final Properties properties = new Properties();
        try {
            properties.load(new StringReader(SavedText.read(path)));
        } catch (final NoSuchFileException ex) {
            throw new ConfigException("configuration file " + path + " does not exist");
        } catch (final IOException | IllegalArgumentException ex) {
            throw new ConfigException("configuration file " + path + " cannot be read: " + ex.getMessage());
        }
        return new ConfigurationFile(path, properties);
    }

    /** Returns the keys in the file, sorted. */
    public Set<String> names() {
        return new TreeSet<>(properties.stringPropertyNames());
    }

    /** Returns the raw value, including any quotes and comment, or null if the key is absent. */
    String written(final String name) {
        final String value = properties.getProperty(name);
        return value == null ? null : value.strip();
    }

    /** Returns a value that is a number, a word or a list of them, without surrounding quotes or a trailing comment; null if the key is absent. */
    public String word(final String name) {
        return value(name, false);
    }

    /**
     * Returns a free-form value, such as a path; null if the key is absent.
     *
     * @throws ConfigException if the value is ambiguous, for example because it may end with a comment.
     */
    public String text(final String name) {
        return value(name, true);
    }

    private String value(final String name, final boolean isText) {
        final String written = written(name);
        try {
            return written == null ? null : WrittenValue.read(written, isText);
        } catch (final IllegalArgumentException ex) {
            throw new ConfigException("file " + path + ": " + name + "=" + written + " " + ex.getMessage());
        }
    }
}
