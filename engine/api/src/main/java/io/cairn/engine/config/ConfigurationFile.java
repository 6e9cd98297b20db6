package io.cairn.engine.config;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A parsed properties file, decoded by {@link SavedText}. Only its comments may have bytes of another encoding. Immutable.
 *
 * @hidden
 */
public final class ConfigurationFile {
    static final ConfigurationFile NONE = new ConfigurationFile(null, new RecordingProperties(), new Properties());

    private static final int CHARS_MAX = 4 << 20;

    private final Path path;
    private final RecordingProperties properties;
    /** The values without the backslashes that {@link LiteralBackslashes} keeps, as {@link Properties} reads them. */
    private final Properties unescaped;

    /** Keeps every value of a key that is loaded more than once. */
    private static final class RecordingProperties extends Properties {
        private static final long serialVersionUID = 1L;

        private final transient Map<String, List<String>> allValues = new TreeMap<>();

        @Override
        public synchronized Object put(final Object key, final Object value) {
            allValues.computeIfAbsent((String)key, name -> new ArrayList<>()).add(((String)value).strip());
            return super.put(key, value);
        }
    }

    private ConfigurationFile(final Path path, final RecordingProperties properties, final Properties unescaped) {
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
        try {
            return parse(path, SavedText.read(path, CHARS_MAX));
        } catch (final NoSuchFileException ex) {
            throw new ConfigException("configuration file " + path + " does not exist");
        } catch (final IOException ex) {
            throw unreadable(path, ex.getMessage());
        }
    }

    /** Like {@link #read}, for text that is already decoded. The path only names it in messages. */
    public static ConfigurationFile parse(final Path path, final String text) {
        final RecordingProperties properties = new RecordingProperties();
        try {
            properties.load(new StringReader(LiteralBackslashes.escape(text)));
            properties.stringPropertyNames().forEach(name -> requireDecoded(name, properties.getProperty(name)));
            return new ConfigurationFile(path, properties, unescaped(text));
        } catch (final IOException | IllegalArgumentException ex) {
            throw unreadable(path, ex.getMessage());
        }
    }

    private static ConfigException unreadable(final Path path, final String reason) {
        return new ConfigException("configuration file " + path + " cannot be read: " + reason);
    }

    private static void requireDecoded(final String name, final String value) {
        if ((name + WrittenValue.withoutComment(value)).indexOf('\uFFFD') >= 0) {
            throw new IllegalArgumentException("'" + (name + "=" + value).replace('\uFFFD', '?') + "' is not valid UTF-8; save the file as UTF-8");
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

    /** Returns a warning for each key that the file gives different values. */
    List<String> repeatedKeyWarnings() {
        final List<String> warnings = new ArrayList<>();
        properties.allValues.forEach((name, values) -> {
            if (Set.copyOf(values).size() > 1) {
                warnings.add(name + " is set " + values.size() + " times in the file " + path + " (" + String.join(", then ", values) +
                    "), and only the last value counts; remove the others");
            }
        });
        return warnings;
    }

    /** Returns every value that the file gives a key, in order, including any quotes and comments. */
    public List<String> rawValues(final String name) {
        return List.copyOf(properties.allValues.getOrDefault(name, List.of()));
    }

    /** Returns the raw value, including any quotes and comment, or null if the key is absent. */
    String rawValue(final String name) {
        final String value = properties.getProperty(name);
        if (value == null) {
            return null;
        }
        final String former = unescaped.getProperty(name, "").strip().replaceAll("^[\"']|[\"']$", "");
        if (!former.isEmpty() && !value.equals(unescaped.getProperty(name)) && exists(former)) {
            throw new ConfigException("file " + path + ": " + name + "=" + value.strip() + " is " + former +
                " if its backslashes are escapes, and that exists; write that path, or move it first");
        }
        return value.strip();
    }

    private static boolean exists(final String name) {
        try {
            return Files.exists(Path.of(name));
        } catch (final InvalidPathException noFileName) {
            return false;
        }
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
