package io.cairn.bench.workload;

import io.cairn.engine.config.SavedText;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses workload files, which consist of {@code key = value} lines and comments. Unknown and repeated keys are errors, so that a typo cannot
 * silently change the workload.
 */
public final class WorkloadFile {
    /** The workloads of the service suite, in execution order. */
    public static final List<String> SERVICE = List.of("get", "scan", "beside-writer", "put-fsync", "mix-fsync", "mix", "put");
    /** The names of all built-in workloads. */
    public static final List<String> BUILT_IN = Stream.of(
        List.of("tail-fsync", "tail", "queue", "sessions"), SERVICE,
        List.of("tiny", "series", "counters", "large-values", "beside-async", "long-reads")).flatMap(List::stream).toList();

    private static final Pattern COMMENT = Pattern.compile("^ ?[!;].*|(#|//).*");
    private static final Pattern QUOTED = Pattern.compile("[\"'“‘](.*)[\"'”’]");
    private static final int LINE_LENGTH_MAX = 1_000;
    private static final int SHOWN_LENGTH_MAX = 60;

    private WorkloadFile() {
    }

    /**
     * Reads the named file or, if no such file exists, the built-in workload of that name.
     *
     * @throws IllegalArgumentException if the workload cannot be read or parsed. The one-line message gives the file, line and cause.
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

    /** Returns the built-in workload with the given name from {@link #BUILT_IN}. */
    public static Workload builtIn(final String name) {
        return parse(name, builtInText(name));
    }

    /** Returns the description of a built-in workload, which is the comment on its first line. */
    public static String summary(final String name) {
        return builtInText(name).lines().findFirst().orElseThrow().substring(1).strip();
    }

    private static String builtInText(final String name) {
        try (InputStream text = WorkloadFile.class.getResourceAsStream(name + ".workload")) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    static Workload parse(final String name, final String text) {
        final Map<String, Integer> lineOfKey = new HashMap<>();
        Workload workload = new Workload(name);
        int number = 0;
        for (final String raw : text.lines().toList()) {
            number++;
            // Tolerate text pasted from editors and web pages: byte-order marks, zero-width and no-break spaces, and the DOS end-of-file mark.
            final String line = COMMENT.matcher(raw.replaceAll("[\\p{Cf}\\x1A]", "").replaceAll("[\\s\\p{Z}\\x85]+", " ")).replaceFirst("").strip();
            try {
                workload = line.isEmpty() ? workload : apply(workload, line, number, lineOfKey);
            } catch (final IllegalArgumentException ex) {
                throw new IllegalArgumentException(name + ", line " + number + ": '" + shown(line) + "': " + ex.getMessage(), ex);
            }
        }
        Notation.require(lineOfKey.containsKey("mix"), name + " has no mix: add a line such as 'mix = get 95%, put 5%'");
        Notation.require(!workload.readsOldest() || workload.isAscending(),
            name + ", line " + lineOfKey.get("distribution") + ": only ascending keys have an oldest one; add 'key.order = ascending'");
        Notation.require(!workload.hasSeries() || workload.isAscending(),
            name + ", line " + lineOfKey.get("series") + ": series have ascending keys; add 'key.order = ascending'");
        Notation.require(!workload.hasSeries() || !workload.removesKeys(),
            name + ", line " + lineOfKey.get("series") + ": series only grow; remove ttl and delete");
        Notation.require(!workload.hasPrefixedKeys() || !workload.isAscending(),
            name + ", line " + lineOfKey.get("key.order") + ": increment and 'writers.keys = separate' need scattered keys; remove this line");
        Notation.require(!workload.uses(Mix.Operation.INCREMENT) || workload.timeToLive() == null,
            name + ", line " + lineOfKey.get("ttl") + ": an increment sets no time to live; remove one of the two");
        for (final String key : List.of("writers.call", "writers.keys")) {
            Notation.require(!lineOfKey.containsKey(key) || lineOfKey.containsKey("writers"),
                name + ", line " + lineOfKey.get(key) + ": " + key + " has no effect without writers; add 'writers = 1' or remove this line");
        }
        return workload;
    }

    private static Workload apply(final Workload workload, final String line, final int number, final Map<String, Integer> lineOfKey) {
        Notation.require(line.length() <= LINE_LENGTH_MAX, "the line is longer than " + LINE_LENGTH_MAX + " characters");
        final String[] sides = line.split(" ?[=:] ?", 2);
        Notation.require(sides.length == 2, "expected key = value, or # before a comment");
        final String key = key(sides[0]);
        final Integer earlier = lineOfKey.put(key, number);
        Notation.require(earlier == null, key + " is already set in line " + earlier + "; remove one of the two");
        final Matcher quoted = QUOTED.matcher(sides[1]);
        return workload.withSetting(key, quoted.matches() ? quoted.group(1).strip() : sides[1]);
    }

    /** Returns the canonical key, ignoring case and separators: {@code value.size}, {@code VALUE_SIZE} and {@code valueSize} are the same key. */
    private static String key(final String written) {
        final String letters = written.replaceAll("[-._ ]", "");
        return Workload.KEYS.stream().filter(key -> key.replace(".", "").equalsIgnoreCase(letters)).findFirst()
            .orElseThrow(() -> new IllegalArgumentException("unknown key; the keys are " + String.join(", ", Workload.KEYS)));
    }

    private static String shown(final String line) {
        return (line.length() > SHOWN_LENGTH_MAX ? line.substring(0, SHOWN_LENGTH_MAX) + "..." : line).replaceAll("\\p{Cc}", "?");
    }
}
