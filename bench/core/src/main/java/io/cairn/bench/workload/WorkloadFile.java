package io.cairn.bench.workload;

import io.cairn.engine.config.ConfigException;
import io.cairn.engine.config.ConfigurationFile;
import io.cairn.engine.config.SavedText;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads workload files, which have the syntax of a configuration file. Unknown and repeated keys are errors, so that a typo cannot silently change
 * the workload.
 */
public final class WorkloadFile {
    /** The workloads of the service suite, in execution order. */
    public static final List<String> SERVICE =
        List.of("get", "scan", "count", "beside-writer", "put-fsync", "mix-fsync", "mix", "put", "iterate", "transaction");
    /** The names of all built-in workloads. */
    public static final List<String> BUILT_IN = Stream.of(
        List.of("tail-fsync", "tail", "queue", "sessions"), SERVICE,
        List.of("tiny", "series", "counters", "large-values", "beside-async", "long-reads")).flatMap(List::stream).toList();

    private static final Pattern INVISIBLE = Pattern.compile("[\\p{C}\\p{Z}&&[^ ]]");
    private static final int SHOWN_LENGTH_MAX = 60;

    private WorkloadFile() {
    }

    /**
     * Reads the named file or, if no such file exists, the built-in workload of that name.
     *
     * @throws IllegalArgumentException if the workload cannot be read or parsed. The one-line message gives the file, key and cause.
     */
    public static Workload read(final String name) {
        final Path file = Path.of(name);
        if (BUILT_IN.contains(name) && !Files.isRegularFile(file)) {
            return builtIn(name);
        }
        Notation.require(Files.exists(file), name + " is neither a file nor a built-in workload (" + String.join(", ", BUILT_IN) + ')');
        Notation.require(!Files.isDirectory(file), name + " is a directory: give a workload file");
        Notation.require(Files.isReadable(file), name + " cannot be read: permission denied");
        try {
            return parse(name, SavedText.read(file));
        } catch (final IOException ex) {
            throw new IllegalArgumentException(name + " cannot be read: " + ex.getMessage(), ex);
        }
    }

    /**
     * Returns the built-in workload with the given name from {@link #BUILT_IN}. It does without the engine's reader of files, which is internal,
     * because a worker may run on another build of the engine.
     */
    public static Workload builtIn(final String name) {
        Workload workload = new Workload(name);
        for (final String line : builtInText(name).replaceAll(" *#.*", "").lines().filter(each -> !each.isBlank()).toList()) {
            final String[] setting = line.split(" = ", 2);
            workload = workload.withSetting(setting[0], setting[1]);
        }
        return workload;
    }

    /** Returns the description of a built-in workload, which is the comment on its first line. */
    public static String summary(final String name) {
        return builtInText(name).lines().findFirst().orElseThrow().substring(1).strip();
    }

    static String builtInText(final String name) {
        try (InputStream text = WorkloadFile.class.getResourceAsStream(name + ".workload")) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    static Workload parse(final String name, final String text) {
        final ConfigurationFile file;
        try {
            file = ConfigurationFile.parse(Path.of(name), text);
        } catch (final ConfigException ex) {
            throw new IllegalArgumentException(ex.getMessage(), ex);
        }
        final Set<String> keys = file.names();
        Workload workload = new Workload(name);
        for (final String key : keys) {
            try {
                workload = apply(workload, file, key);
            } catch (final ConfigException ex) {
                throw new IllegalArgumentException(ex.getMessage(), ex);
            } catch (final IllegalArgumentException ex) {
                throw new IllegalArgumentException(name + ": '" + shown(key + " = " + file.rawValues(key).get(0)) + "': " + ex.getMessage(), ex);
            }
        }
        Notation.require(keys.contains("mix"), name + " has no mix: add a line such as 'mix = get 95%, put 5%'");
        Notation.require(!workload.readsOldest() || workload.isAscending(),
            name + ": distribution: only ascending keys have an oldest one; add 'key.order = ascending'");
        Notation.require(!workload.hasSeries() || workload.isAscending(), name + ": series have ascending keys; add 'key.order = ascending'");
        Notation.require(!workload.hasSeries() || !workload.removesKeys(), name + ": series only grow; remove ttl and delete");
        Notation.require(!workload.hasPrefixedKeys() || !workload.isAscending(),
            name + ": increment and 'writers.keys = separate' need scattered keys; remove key.order");
        Notation.require(!workload.uses(Mix.Operation.INCREMENT) || workload.timeToLive() == null,
            name + ": an increment sets no time to live; remove ttl or increment");
        // Their results can be checked only if nothing else changes the keys or the value.
        Notation.require(!workload.uses(Mix.Operation.COUNT) || workload.newKeys() == null && !workload.removesKeys(),
            name + ": count needs the default keys, all present; remove key.size, key.order, ttl and delete");
        Notation.require(!workload.uses(Mix.Operation.ITERATE)
            || workload.mix().operations().size() == 1 && workload.writers() == 0 && !workload.isAscending() && !workload.removesKeys(),
            name + ": iterate runs alone on a fixed set of keys; remove other calls, writers, key.order and ttl");
        for (final String key : List.of("writers.call", "writers.keys")) {
            Notation.require(!keys.contains(key) || keys.contains("writers"),
                name + ": " + key + " has no effect without writers; add 'writers = 1' or remove it");
        }
        return workload;
    }

    private static Workload apply(final Workload workload, final ConfigurationFile file, final String key) {
        Notation.require(Workload.KEYS.contains(key), "unknown key; a comment starts with #, and the keys are " + String.join(", ", Workload.KEYS));
        final List<String> values = file.rawValues(key);
        Notation.require(values.size() == 1, key + " is set " + values.size() + " times; remove all but one");
        // A configuration file would take the rest of a list such as "5k ; 10k" for a comment.
        Notation.require(!values.get(0).matches("[^#]*[\\h\\s];.*"), "separate items by commas, and start a comment with #");
        return workload.withSetting(key, file.word(key).replaceAll("[\\h\\s]+", " "));
    }

    /** Shortens a setting for a message, and reveals what was pasted with it, such as a no-break space. */
    private static String shown(final String setting) {
        return INVISIBLE.matcher(setting.length() > SHOWN_LENGTH_MAX ? setting.substring(0, SHOWN_LENGTH_MAX) + "..." : setting)
            .replaceAll(found -> String.format("<U+%04X>", found.group().codePointAt(0)));
    }
}
