package io.cairn.engine.config;

import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.EffectiveConfiguration.Setting;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Collects the layers of a configuration, which {@link #conclude()} merges and validates. Not thread-safe. */
public final class ConfigurationBuilder {
    /** The prefix of Cairn's system properties. */
    public static final String PREFIX = "cairn.";

    /** The prefix of file keys that hold options of {@code cairn node}. The engine's configuration ignores them. */
    public static final String NODE_PREFIX = "node.";

    private static final String PROFILE = "profile";
    private static final String CONFIG = "config";
    private static final List<String> IGNORED_PREFIXES = List.of("test.", "bench.");

    private final Map<String, String> overrides = new LinkedHashMap<>();
    private String profileName;
    private Path file;
    private Properties jvmProperties = System.getProperties();
    private ProcessLimits limits;

    ConfigurationBuilder() {
    }

    /**
     * Selects a built-in profile. Takes precedence over the system property {@code cairn.profile} and the file's {@code profile} key.
     *
     * @param name the profile's name; null to let those two decide.
     */
    public ConfigurationBuilder profile(final String name) {
        profileName = name;
        return this;
    }

    /** Sets the properties file to read. If it is null, the system property {@code cairn.config} may name one. */
    public ConfigurationBuilder file(final Path path) {
        file = path;
        return this;
    }

    /** Replaces the system properties. Only those with the prefix {@code cairn.} are used. */
    public ConfigurationBuilder systemProperties(final Properties properties) {
        jvmProperties = properties;
        return this;
    }

    /** Resolves the configuration for a machine with the given number of cores and no memory limit. */
    public ConfigurationBuilder cores(final int count) {
        return limits(ProcessLimits.none(count));
    }

    /** Derives defaults and validates against the given limits, instead of those of this process. */
    public ConfigurationBuilder limits(final ProcessLimits value) {
        limits = value;
        return this;
    }

    /**
     * Overrides a key.
     *
     * @param value the value, in the syntax of the configuration file; null removes an earlier override.
     */
    public ConfigurationBuilder set(final ConfigKey key, final String value) {
        return set(key.name(), value);
    }

    /** Overrides a choice key with one of its enum constants. */
    public ConfigurationBuilder set(final ConfigKey key, final Enum<?> value) {
        return set(key.name(), ConfigKey.canonicalName(value));
    }

    /**
     * Overrides a key by name. An unknown name makes {@link #conclude()} fail.
     *
     * @param value the value, in the syntax of the configuration file; null removes an earlier override.
     */
    public ConfigurationBuilder set(final String name, final String value) {
        if (value == null) {
            overrides.remove(name);
        } else {
            overrides.put(name, value);
        }
        return this;
    }

    /**
     * Merges the layers, derives the defaults and validates the result.
     *
     * @throws ConfigException if a setting is invalid.
     */
    public EffectiveConfiguration conclude() {
        final String systemConfig = jvmProperties.getProperty(PREFIX + CONFIG);
        final Path path = file == null && systemConfig != null ? Path.of(systemConfig) : file;
        final ConfigurationFile fromFile = path == null ? ConfigurationFile.NONE : ConfigurationFile.read(path);
        final Profile profile = Profile.named(chooseProfile(fromFile));

        final Map<ConfigKey, Setting> settings = new IdentityHashMap<>();
        ConfigKeys.all().forEach(key -> settings.put(key, new Setting(key.defaultValue(), "default", Layer.DEFAULT)));
        for (final String name : new TreeSet<>(profile.values().keySet())) {
            put(settings, name, new Setting(profile.values().get(name), "profile " + profile.name(), Layer.PROFILE));
        }
        final Map<ConfigKey, Setting> unset = Map.copyOf(settings);
        for (final String name : fromFile.names()) {
            if (!PROFILE.equals(name) && !name.startsWith(NODE_PREFIX)) {
                put(settings, name, new Setting(fromFile.rawValue(name), "file " + path, Layer.FILE));
            }
        }
        final List<String> inputWarnings = putSystemProperties(settings);
        overrides.forEach((name, value) -> put(settings, name, new Setting(value.strip(), "code", Layer.CODE)));

        // A key set to auto behaves as if the user had not set it in any layer.
        settings.replaceAll((key, setting) -> key.isAuto(setting.value()) ? unset.get(key) : setting);

        inputWarnings.addAll(fromFile.repeatedKeyWarnings());
        inputWarnings.addAll(LikelyMistakes.find(settings));
        final List<String> warnings = new ArrayList<>(inputWarnings);

        final ProcessLimits given = limits == null ? RecentLimits.get() : limits;
        AutoValues.apply(settings, given);

        final EffectiveConfiguration configuration = new EffectiveConfiguration(profile.name(), settings, given, warnings, inputWarnings);
        ProfileFit.apply(configuration, settings);
        ThreadChoice.explain(configuration, settings);
        ConfigValidator.validate(configuration);
        warnings.addAll(ConfigValidator.warnings(configuration));
        return configuration;
    }

    /**
     * Applies the system properties, and returns a warning for each that is not a key. Those are not errors, because the application may use the same
     * prefix.
     */
    private List<String> putSystemProperties(final Map<ConfigKey, Setting> settings) {
        final List<String> names = Stream.concat(ConfigKeys.all().stream().map(ConfigKey::name), Stream.of(PROFILE, CONFIG)).toList();
        final List<String> warnings = new ArrayList<>();
        for (final String property : new TreeSet<>(jvmProperties.stringPropertyNames())) {
            if (!isKey(property)) {
                continue;
            }
            final String name = property.substring(PREFIX.length());
            if (Spelling.isNearMiss(name, names)) {
                put(settings, name, new Setting(jvmProperties.getProperty(property).strip(), "system property " + property, Layer.SYSTEM));
            } else {
                warnings.add(EffectiveConfiguration.PROPERTY_WARNING + property + " is not a key of Cairn, and is ignored" +
                    Spelling.suggestion(name, names));
            }
        }
        return warnings;
    }

    private String chooseProfile(final ConfigurationFile fromFile) {
        final String inFile = fromFile.word(PROFILE);
        return profileName != null ? profileName : jvmProperties.getProperty(PREFIX + PROFILE, inFile == null ? Profile.DEFAULT_NAME : inFile);
    }

    private static boolean isKey(final String property) {
        if (!property.startsWith(PREFIX)) {
            return false;
        }
        final String name = property.substring(PREFIX.length());
        return !PROFILE.equals(name) && !CONFIG.equals(name) && IGNORED_PREFIXES.stream().noneMatch(name::startsWith);
    }

    private static void put(final Map<ConfigKey, Setting> settings, final String name, final Setting setting) {
        final ConfigKey key;
        try {
            key = ConfigKeys.named(name);
        } catch (final ConfigException ex) {
            throw new ConfigException(setting.origin() + ": " + ex.getMessage());
        }
        final String value;
        try {
            value = key.normalized(WrittenValue.read(setting.value(), key.type() == ValueType.TEXT));
        } catch (final IllegalArgumentException ex) {
            throw new ConfigException(setting.origin() + ": " + name + "=" + setting.value() + " " + ex.getMessage());
        }
        final String problem = key.validate(value);
        if (problem != null) {
            throw new ConfigException(setting.origin() + ": " + name + "=" + value + " " + problem);
        }
        settings.put(key, new Setting(value, setting.origin(), setting.layer()));
    }
}
