package io.cairn.bench.cli;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration.Layer;
import io.cairn.engine.config.Profile;
import io.cairn.engine.config.ThreadingMode;
import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Command-line options that configure the embedded engine. */
final class EngineOptions {
    @Option(names = "--profile", paramLabel = "NAME",
        description = "Configuration profile: balanced (default), low-latency, throughput, durable, small.")
    String profile;

    @Option(names = "--config", paramLabel = "FILE", description = "Properties file on top of the profile, such as one that tune wrote.")
    Path config;

    @Option(names = "--durability", paramLabel = "LEVEL",
        description = "Durability of acknowledged writes: os, group or interval (default: the profile's).")
    Durability durability;

    @Option(names = "--threading", paramLabel = "MODE",
        description = "Which threads run the engine: dedicated, shared, single, callers or invoker (default: the profile's).")
    ThreadingMode threading;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Override a key of the configuration; may be repeated.")
    Map<String, String> overrides = new LinkedHashMap<>();

    EngineSettings settings() {
        return new EngineSettings(profile, durability, threading, overrides, config);
    }

    /** Sets a key unless the user has, in a file, a system property or an option. Throws if the settings are invalid. */
    void setDefault(final ConfigKey key, final String value) {
        check();
        final boolean isSetByUser = settings().conclude().setting(key).layer().compareTo(Layer.PROFILE) > 0;
        if (!isSetByUser) {
            overrides.put(key.name(), value);
        }
    }

    /** Rejects an unknown profile before the benchmark starts. */
    void check() {
        if (profile != null) {
            Profile.named(profile);
        }
    }
}
