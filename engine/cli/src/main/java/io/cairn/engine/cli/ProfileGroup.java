package io.cairn.engine.cli;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.config.ConfigException;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.ConfigurationBuilder;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.Profile;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ValueType;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;

/** Implements {@code cairn profile list|show|explain}, which display configuration profiles and effective settings. */
@Command(
    name = "profile",
    description = "Shows the configuration profiles, and where each value in effect comes from.",
    synopsisSubcommandLabel = "COMMAND")
final class ProfileGroup extends Subcommand {
    private static final String AUTO = "auto";

    @Command(name = "list", description = "Lists the shipped profiles.")
    void list() {
        if (root.isJson()) {
            final Json json = new Json().array();
            for (final String name : Profile.names()) {
                json.object().put("name", name).put("default", name.equals(Profile.DEFAULT_NAME))
                    .put("description", Profile.named(name).description()).endObject();
            }
            root.console().printLine(json.endArray().toString());
        } else {
            Profile.names().forEach(name -> root.console().out().printf("%-12s %s%n", name, Profile.named(name).description()));
        }
    }

    @Command(name = "show", description = "Prints every value of a profile on this machine, in the notation of a configuration file.")
    void show(@Parameters(paramLabel = "PROFILE", defaultValue = Profile.DEFAULT_NAME,
        description = "Name of a profile (default: ${DEFAULT-VALUE}).") final String name) {
        final EffectiveConfiguration configuration = EffectiveConfiguration.builder().systemProperties(new Properties()).profile(name).conclude();
        if (root.isJson()) {
            final Json json = new Json().object().put("profile", name).object("values");
            ConfigKeys.all().forEach(key -> json.put(key.name(), configuration.text(key)));
            root.console().printLine(json.endObject().endObject().toString());
        } else {
            root.console().out().println("# " + name + ": " + Profile.named(name).description());
            for (final ConfigKey key : ConfigKeys.all()) {
                final boolean isAuto = !Profile.named(name).values().containsKey(key.name()) && acceptsAuto(key);
                root.console().out().println(key.name() + "=" + (isAuto ? AUTO : configuration.text(key)));
            }
        }
    }

    /** Returns true for a number or boolean whose default is auto. Writing out its value would stop it following the machine and other keys. */
    private static boolean acceptsAuto(final ConfigKey key) {
        if (key.type() == ValueType.TEXT || key.type() == ValueType.CHOICE || key.type() == ValueType.BOOLEAN) {
            return false;
        }
        try {
            EffectiveConfiguration.builder().systemProperties(new Properties()).set(key.name(), AUTO).conclude();
            return true;
        } catch (final ConfigException ex) {
            return false;
        }
    }

    @Command(name = "explain", description = "Prints the threads chosen, and each value in effect with its origin, its meaning and its cost.")
    void explain(
        @Parameters(paramLabel = "PROFILE|KEY", description = "A profile, and the keys to explain (default: the profile in effect, all keys).")
        final List<String> words,
        @Option(names = "--config", paramLabel = "FILE", description = "Properties file that overrides the profile.") final Path file,
        @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Overrides one setting.") final Map<String, String> values,
        @Option(names = "--cores", paramLabel = "N", description = "Explains for a machine with N cores and no limits.") final Integer cores) {
        final ConfigurationBuilder builder = EffectiveConfiguration.builder().file(file);
        if (cores != null) {
            if (cores < 1) {
                throw usageError("--cores=" + cores + " is out of bounds; it takes 1 or more");
            }
            builder.cores(cores);
        }
        final Collection<ConfigKey> keys = new ArrayList<>();
        for (final String word : words == null ? List.<String>of() : words) {
            if (Profile.names().stream().anyMatch(word.replace('_', '-')::equalsIgnoreCase)) {
                builder.profile(word);
            } else {
                keys.add(keyNamed(word));
            }
        }
        new LinkedHashMap<>(values == null ? Map.<String, String>of() : values).forEach(builder::set);
        final EffectiveConfiguration configuration = builder.conclude();
        if (root.isJson()) {
            root.console().printLine(explainJson(configuration, keys.isEmpty() ? ConfigKeys.all() : keys));
        } else if (keys.isEmpty()) {
            root.console().out().print(configuration.explain());
        } else {
            keys.forEach(key -> root.console().out().print(configuration.explain(key)));
        }
    }

    private static ConfigKey keyNamed(final String word) {
        try {
            return ConfigKeys.named(word);
        } catch (final ConfigException ex) {
            throw new CliFailure("no profile of that name (" + String.join(", ", Profile.names()) + "), and " + ex.getMessage());
        }
    }

    private static String explainJson(final EffectiveConfiguration configuration, final Collection<ConfigKey> keys) {
        final Json json = new Json().object().put("profile", configuration.profileName()).array("warnings");
        configuration.warnings().forEach(json::add);
        json.endArray().array("settings");
        for (final ConfigKey key : keys) {
            final EffectiveConfiguration.Setting setting = configuration.setting(key);
            json.object().put("key", key.name()).put("value", setting.value()).put("origin", setting.origin())
                .put("type", key.type().name()).put("unit", key.type().unit()).put("default", key.defaultValue())
                .put("takes", key.allowed()).put("doc", key.doc()).put("cost", key.cost()).endObject();
        }
        final ThreadChoice node = ThreadChoice.of(configuration, false, true);
        final ThreadChoice member = ThreadChoice.of(configuration, true, true);
        json.endArray().object("threads").put("cores", node.cores());
        threads(json, "singleNode", node).endObject();
        threads(json, "customMachine", ThreadChoice.of(configuration, false, false)).endObject();
        threads(json, "member", member).put("driver", member.driver().name().toLowerCase(Locale.ROOT)).endObject();
        return json.endObject().endObject().toString();
    }

    private static Json threads(final Json json, final String name, final ThreadChoice choice) {
        return json.object(name).put("mode", choice.mode().name().toLowerCase(Locale.ROOT)).put("spinningThreads", choice.spinningThreads());
    }
}
