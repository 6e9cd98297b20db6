package io.cairn.engine.cli.options;

import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.ConfigurationBuilder;
import io.cairn.engine.config.EffectiveConfiguration;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

import java.io.File;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** The options {@code --profile}, {@code --config} and {@code --set}, shared by all commands that take a data directory. */
public final class ConfigurationOptions {
    @Option(names = "--profile", scope = ScopeType.INHERIT, paramLabel = "NAME", description = "Configuration profile (see cairn profile list).")
    public String profile;

    @Option(names = "--config", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "Properties file that overrides the profile.")
    public Path file;

    @Option(names = "--set", scope = ScopeType.INHERIT, paramLabel = "KEY=VALUE", description = "Overrides one setting; repeatable.")
    public Map<String, String> values = new LinkedHashMap<>();

    /** Returns the name of the first of these options that was given, or null if none was. */
    public String firstGivenOption() {
        return profile != null ? "--profile" : file != null ? "--config" : values.isEmpty() ? null : "--set";
    }

    /** Returns the failure of a command, or a better explanation if the command was given a file as its profile. */
    public static Exception explain(final Exception failure, final CommandLine command) {
        for (CommandLine level = command; level != null; level = level.getParent()) {
            final String name = level.getParseResult().matchedOptionValue("--profile", "");
            if (ErrorMessages.describe(failure).contains("unknown profile '" + name + "'") && new File(name).isFile()) {
                return new CliFailure("--profile takes a name, and " + name + " is a file: use --config " + name);
            }
        }
        return failure;
    }

    public EngineContext context(final Path dataDirectory) {
        final EngineContext context = new EngineContext().dataDirectory(dataDirectory).profile(profile).configurationFile(file);
        values.forEach(context::set);
        return context;
    }

    public EffectiveConfiguration conclude() {
        final ConfigurationBuilder builder = EffectiveConfiguration.builder().profile(profile).file(file);
        values.forEach(builder::set);
        return builder.conclude();
    }

    /** Returns the directory that these options give for a key such as {@code wal.dir}, or {@code otherwise}. */
    public Path directory(final ConfigKey key, final Path otherwise) {
        return firstGivenOption() == null ? otherwise : conclude().directory(key, otherwise);
    }

    /** Returns the counters file of a node that runs with these options. */
    public Path countersFile(final Path dataDirectory) {
        final String name = firstGivenOption() == null ? ConfigKeys.COUNTERS_FILE.defaultValue() : conclude().text(ConfigKeys.COUNTERS_FILE);
        return directory(ConfigKeys.COUNTERS_DIR, dataDirectory).resolve(name);
    }
}
