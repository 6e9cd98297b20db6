package io.cairn.bench.tune;

import io.cairn.engine.config.ConfigKeys;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Renders the configuration file that {@code tune} writes: a header that describes the environment, then each setting with the measurements of every
 * tried value.
 */
public final class TunedFile {
    private final StringBuilder text = new StringBuilder(4096);

    private TunedFile() {
    }

    /** Returns one line for each way to apply the file, with a placeholder for the workload. */
    public static List<String> usage(final String file) {
        return usage(file, List.of("run", "WORKLOAD"));
    }

    /**
     * Returns one line for each way to apply the file.
     *
     * @param benchmark the arguments of {@code cairn-bench} that measure the load for which the file was tuned.
     */
    public static List<String> usage(final String file, final List<String> benchmark) {
        final String option = " --config " + quote(file);
        return List.of(
            "a node:       cairn node --id 0 --members 0=127.0.0.1:24000 --bootstrap --data-dir DIR" + option,
            "in Java:      new EngineContext().configurationFile(Path.of(\"" + file.replaceAll("[\\\\\"]", "\\\\$0") + "\"))",
            "to measure:   " + command(benchmark) + option);
    }

    /** Returns a command line of {@code cairn-bench} from which a POSIX shell reads exactly these arguments. */
    public static String command(final List<String> arguments) {
        return arguments.stream().map(TunedFile::quote).collect(Collectors.joining(" ", "cairn-bench ", ""));
    }

    private static String quote(final String word) {
        return word.matches("[\\w./=+,:-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    /**
     * Returns the text of the file.
     *
     * @param head comment lines that describe the machine, disk and command.
     * @param profile the base profile that the settings override.
     * @param decisions the tuned settings, in output order.
     */
    public static String render(final List<String> head, final String profile, final String durability, final List<Decision> decisions) {
        final TunedFile file = new TunedFile();
        head.forEach(file::comment);
        file.text.append('\n');
        file.comment("Everything that is not set below");
        file.setting("profile", profile);
        file.comment("What the settings below were measured at");
        file.setting(ConfigKeys.DURABILITY.name(), durability);
        decisions.forEach(file::decision);
        return file.text.toString();
    }

    private void decision(final Decision decision) {
        comment(decision.tunable().key().doc());
        comment(decision.reason());
        final int width = decision.measurements().stream().mapToInt(evidence -> evidence.value().length()).max().orElse(0);
        for (final Measurements evidence : decision.measurements()) {
            comment("  " + evidence.value() + " ".repeat(width - evidence.value().length()) + "  " + evidence.formatMetrics());
        }
        setting(decision.tunable().key().name(), decision.value());
    }

    private void setting(final String name, final String value) {
        text.append(name).append('=').append(value).append("\n\n");
    }

    /** Appends a comment line. Control characters are replaced, because text after an embedded line break would be parsed as a setting. */
    private void comment(final String line) {
        text.append("# ").append(line.replaceAll("\\p{Cntrl}", " ")).append('\n');
    }
}
