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
    static final ConfigurationFile NONE = new ConfigurationFile(null, new Properties(), new Properties());

    private final Path path;
    private final Properties properties;
    /** The values without the backslashes that {@link LiteralBackslashes} keeps, as earlier releases read them. */
    private final Properties unescaped;

    private ConfigurationFile(final Path path, final Properties properties, final Properties unescaped) {
        this.unescaped = unescaped;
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
            final String text = SavedText.read(path);
            properties.load(new StringReader(LiteralBackslashes.escape(text)));
            return new ConfigurationFile(path, properties, unescaped(text));
        } catch (final NoSuchFileException ex) {
            throw new ConfigException("configuration file " + path + " does not exist");
        } catch (final IOException | IllegalArgumentException ex) {
            throw new ConfigException("configuration file " + path + " cannot be read: " + ex.getMessage());
        }
    }

    private static Properties unescaped(final String text) throws IOException {
        final Properties properties = new Properties();
        try {
            properties.load(new StringReader(text));
            return properties;
        } catch (final IllegalArgumentException neverAccepted) {
            return new Properties();
        }
    }

    /** Returns the keys in the file, sorted. */
    public Set<String> names() {
        return new TreeSet<>(properties.stringPropertyNames());
    }

    /** Returns the raw value, including any quotes and comment, or null if the key is absent. */
    String rawValue(final String name) {
        final String value = properties.getProperty(name);
        if (value == null) {
            return null;
        }
        final String former = unescaped.getProperty(name, "").strip().replaceAll("^[\"']|[\"']$", "");
        final String hint = former.isEmpty() || value.equals(unescaped.getProperty(name)) ? "" : WrittenValue.literalPathHint(former);
        if (!hint.isEmpty()) {
            throw new ConfigException("file " + path + ": " + name + "=" + value.strip() + " was read as " + former + " so far" + hint);
        }
        return value.strip();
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
        final String written = rawValue(name);
        try {
            return written == null ? null : WrittenValue.read(written, isText);
        } catch (final IllegalArgumentException ex) {
            throw new ConfigException("file " + path + ": " + name + "=" + written + " " + ex.getMessage());
        }
    }
}
