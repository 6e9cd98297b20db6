package io.cairn.engine.config;

import io.cairn.wal.platform.ProcessMemory;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The resolved configuration of a node: a value and its origin for each key. In increasing precedence, values come from the profile, the file, the
 * {@code cairn.*} system properties and code. Immutable and thread-safe.
 */
public final class EffectiveConfiguration {
    /** The prefix of a warning about an ignored system property. */
    static final String PROPERTY_WARNING = "the system property ";

    private final String profileName;
    private final Map<ConfigKey, Setting> settings;
    private final ProcessLimits limits;
    private final List<String> warnings;
    private final List<String> inputWarnings;

    EffectiveConfiguration(
        final String profileName,
        final Map<ConfigKey, Setting> settings,
        final ProcessLimits limits,
        final List<String> warnings,
        final List<String> inputWarnings) {
        this.inputWarnings = List.copyOf(inputWarnings);
        this.profileName = profileName;
        this.settings = settings;
        this.limits = limits;
        this.warnings = warnings;
    }

    /**
     * A value and its origin.
     *
     * @param value the value, as text.
     * @param origin a description such as {@code default}, {@code profile NAME}, {@code file PATH}, {@code system property NAME} or {@code code}.
     * @param layer the layer that supplied the value.
     */
    public record Setting(String value, String origin, Layer layer) {
        /**
         * Returns true if the value comes from neither a default nor a profile.
         *
         * @hidden
         */
        public boolean isSetByUser() {
            return layer.compareTo(Layer.PROFILE) > 0;
        }
    }

    /** The sources of a value, in increasing precedence. */
    public enum Layer {
        /** The key's built-in default. */
        DEFAULT,
        /** The profile. */
        PROFILE,
        /** A configuration file. */
        FILE,
        /** A system property. */
        SYSTEM,
        /** The application's code, or a command-line option. */
        CODE
    }

    /** Returns a new builder. */
    public static ConfigurationBuilder builder() {
        return new ConfigurationBuilder();
    }

    /** Returns the name of the profile. */
    public String profileName() {
        return profileName;
    }

    /** Returns the process limits from which the defaults were derived. */
    ProcessLimits limits() {
        return limits;
    }

    /** Returns the value and origin of a key. */
    public Setting setting(final ConfigKey key) {
        return settings.get(key);
    }

    /** Returns one line for each setting that is valid but probably unintended. */
    public List<String> warnings() {
        return warnings;
    }

    /** Returns the {@link #warnings} about system properties that have the prefix {@code cairn.} but are not keys. */
    public List<String> ignoredProperties() {
        return warnings().stream().filter(warning -> warning.startsWith(PROPERTY_WARNING)).toList();
    }

    /** Returns the {@link #warnings} about input that is probably not read as it was meant, such as a repeated key. An engine logs these. */
    public List<String> inputWarnings() {
        return inputWarnings;
    }

    /** Returns the value of a key of any type, as text. */
    public String text(final ConfigKey key) {
        return settings.get(key).value();
    }

    /** Returns the value of a {@link ValueType#SIZE} key, in bytes. */
    public long sizeBytes(final ConfigKey key) {
        return number(key, ValueType.SIZE);
    }

    /** Returns the value of a {@link ValueType#DURATION} key, in nanoseconds. */
    public long durationNs(final ConfigKey key) {
        return number(key, ValueType.DURATION);
    }

    /** Returns the value of a {@link ValueType#INTEGER} key. */
    public long integer(final ConfigKey key) {
        return number(key, ValueType.INTEGER);
    }

    /** Returns the value of a {@link ValueType#DECIMAL} key. */
    public double decimal(final ConfigKey key) {
        require(key, ValueType.DECIMAL);
        return Double.parseDouble(text(key));
    }

    /** Returns the value of a {@link ValueType#BOOLEAN} key. */
    public boolean bool(final ConfigKey key) {
        require(key, ValueType.BOOLEAN);
        return !"false".equals(text(key));
    }

    /** Returns the value of a {@link ValueType#CHOICE} key, as a constant of the enum that the key was defined with. */
    public <E extends Enum<E>> E choice(final ConfigKey key, final Class<E> type) {
        require(key, ValueType.CHOICE);
        return Enum.valueOf(type, text(key).toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    /** Returns the value of a {@link ValueType#TEXT} key as a path, or {@code otherwise} if the value is empty. */
    public Path directory(final ConfigKey key, final Path otherwise) {
        require(key, ValueType.TEXT);
        return text(key).isEmpty() ? otherwise : Path.of(text(key));
    }

    private long number(final ConfigKey key, final ValueType type) {
        require(key, type);
        return key.parseLong(text(key));
    }

    private static void require(final ConfigKey key, final ValueType type) {
        if (key.type() != type) {
            throw new IllegalArgumentException(key.name() + " is of type " + key.type() + ", not " + type);
        }
    }

    /**
     * Rejects settings that are valid on a single node but not in a cluster.
     *
     * @throws ConfigException if there is such a setting; the message names the key, its origin and the remedy.
     */
    public void checkForMember() {
        ConfigValidator.validateForMember(this);
    }

    /** Returns a human-readable report of the chosen threads, and of every key with its value, origin, meaning and cost. */
    public String explain() {
        final StringBuilder text = new StringBuilder(8192);
        text.append("profile ").append(profileName).append(": ").append(Profile.named(profileName).description()).append('\n');
        text.append("\nthreads on ").append(ThreadChoice.coresText(limits.cores()))
            .append(limits.cores() < limits.machineCores() ? " of the machine's " + limits.machineCores() : "").append('\n')
            .append("    Single node: ").append(ThreadChoice.of(this, false, true)).append('\n')
            .append("    Single node with a custom state machine: ").append(ThreadChoice.of(this, false, false)).append('\n')
            .append("    Cluster member: ").append(ThreadChoice.of(this, true, true)).append('\n');
        ConfigKeys.all().forEach(key -> text.append('\n').append(describe(key)));
        warnings.forEach(warning -> text.append("\nwarning: ").append(warning).append('\n'));
        return text.toString();
    }

    /** Returns a human-readable report of one key, with its value, origin, meaning and cost, and the warnings about it. */
    public String explain(final ConfigKey key) {
        final StringBuilder text = new StringBuilder(describe(key));
        inputWarnings.stream().filter(warning -> warning.startsWith(key.name() + "=") || warning.startsWith(key.name() + " "))
            .forEach(warning -> text.append("    Warning: ").append(warning).append('\n'));
        return text.toString();
    }

    private String describe(final ConfigKey key) {
        final Setting setting = settings.get(key);
        return key.name() + " = " + inEffect(key, setting) + ")\n" +
            "    " + key.doc() + "\n" +
            "    Cost: " + key.cost() + "\n" +
            "    Takes: " + key.allowed() + "; default " + key.defaultText() + "\n";
    }

    /** Returns the value and, after an opening parenthesis, its origin. For two keys 0 stands for a value that is computed later. */
    private String inEffect(final ConfigKey key, final Setting setting) {
        if (key == ConfigKeys.STATE_CACHE_SIZE && sizeBytes(key) == 0) {
            return cacheBudgetText(setting);
        }
        final boolean isAuto = key == ConfigKeys.CLUSTER_MTU && integer(key) == 0;
        return (isAuto ? "auto" : setting.value().isEmpty() ? "\"\"" : setting.value()) + "  (" + setting.origin();
    }

    private String cacheBudgetText(final Setting setting) {
        final long chosenBytes = chosenCacheBudgetBytes();
        final long heapBytes = Runtime.getRuntime().maxMemory();
        return AutoValues.formatSize(chosenBytes != 0 ? chosenBytes : limits.cacheBytes(heapBytes)) + "  (" + setting.origin() +
            ": auto, shared by the stores of this process, " + (chosenBytes != 0 ? "from " + ProcessMemory.BUDGET_PROPERTY :
            "for " + AutoValues.formatSize(limits.usableBytes()) + " of memory and this JVM's heap of " + AutoValues.formatSize(heapBytes));
    }

    /** Returns the budget of the page caches that the user has set, or 0. Throws a {@link ConfigException} if it is invalid. */
    static long chosenCacheBudgetBytes() {
        try {
            return ProcessMemory.chosenBudgetBytes();
        } catch (final IllegalArgumentException ex) {
            throw new ConfigException(ex.getMessage());
        }
    }
}
