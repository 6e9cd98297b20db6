package io.cairn.bench.tune;

import io.cairn.engine.config.ConfigKeys;

import java.util.List;

/**
 * The configuration file that comes out: a head that says where the figures are from, then each setting with those of every value that was tried.
 */
public final class TunedFile {
    private final StringBuilder text = new StringBuilder(4096);

    private TunedFile() {
    }

    /**
     * Renders the file.
     *
     * @param head       lines about machine, disk and command.
     * @param profile    that the settings stand on.
     * @param decisions  in the order of the file.
     * @return lines, each ended by a line feed.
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
        comment(decision.question().key().doc());
        comment(decision.reason());
        final int width = decision.evidence().stream().mapToInt(evidence -> evidence.value().length()).max().orElse(0);
        for (final Evidence evidence : decision.evidence()) {
            comment("  " + evidence.value() + " ".repeat(width - evidence.value().length()) + "  " + evidence.figures());
        }
        setting(decision.question().key().name(), decision.value());
    }

    private void setting(final String name, final String value) {
        text.append(name).append('=').append(value).append("\n\n");
    }

    /** What was typed or read from the machine may hold a line's end, behind which a comment would be a setting. */
    private void comment(final String line) {
        text.append("# ").append(line.replaceAll("\\p{Cntrl}", " ")).append('\n');
    }
}
