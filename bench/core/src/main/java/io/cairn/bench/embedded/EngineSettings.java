package io.cairn.bench.embedded;

import io.cairn.bench.report.Figures;
import io.cairn.engine.EngineContext;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.ConfigurationBuilder;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadingMode;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings with which a benchmark opens an engine. A null durability or threading mode means the profile's value.
 *
 * @param overrides additional configuration keys and their values.
 * @param file a configuration file applied on top of the profile, or null.
 */
public record EngineSettings(String profile, Durability durability, ThreadingMode threading, Map<String, String> overrides, Path file) {
    public EngineSettings(
        final String profile, final Durability durability, final ThreadingMode threading, final Map<String, String> overrides) {
        this(profile, durability, threading, overrides, null);
    }

    public EngineContext context(final Path directory) {
        final EngineContext context = new EngineContext().dataDirectory(directory).configurationFile(file).profile(profile);
        values().forEach(context::set);
        return context;
    }

    /** Resolves the settings without opening an engine. Throws if they are invalid. */
    public EffectiveConfiguration conclude() {
        final ConfigurationBuilder builder = EffectiveConfiguration.builder().profile(profile).file(file);
        values().forEach(builder::set);
        return builder.conclude();
    }

    /**
     * Describes the durability level for reports, as a phrase without a final full stop.
     *
     * @param where the members that must have a write, after a space; empty for a single node.
     */
    public static String durabilityMeaning(final EffectiveConfiguration configuration, final String where) {
        return switch (configuration.choice(ConfigKeys.DURABILITY, Durability.class)) {
            case OS -> "handed to the operating system" + where + ": survives a process crash, not a power loss";
            case GROUP -> "fsynced" + where + " before acknowledged, by group commit: survives power loss";
            case INTERVAL -> "fsynced every " + configuration.text(ConfigKeys.DURABILITY_INTERVAL) + ": a power loss may take that window";
        };
    }

    /** Returns the value of every key, from whichever layer it came. */
    public static Map<String, String> valuesInEffect(final EffectiveConfiguration configuration) {
        final Map<String, String> values = new LinkedHashMap<>();
        ConfigKeys.all().forEach(key -> values.put(key.name(), configuration.text(key)));
        return values;
    }

    /** Returns the profile and settings as a mutable list of {@code cairn node} arguments. */
    public List<String> nodeArguments() {
        final List<String> arguments = new ArrayList<>(profile == null ? List.of() : List.of("--profile", profile));
        values().forEach((key, value) -> arguments.addAll(List.of("--set", key + "=" + value)));
        return arguments;
    }

    public Map<String, String> values() {
        final Map<String, String> values = new LinkedHashMap<>();
        if (durability != null) {
            values.put(ConfigKeys.DURABILITY.name(), Figures.name(durability));
        }
        if (threading != null) {
            values.put(ConfigKeys.THREADING_MODE.name(), Figures.name(threading));
        }
        values.putAll(overrides);
        return values;
    }
}
