package io.cairn.bench.cli;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.TextReport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells a terminal, which a person reads, from a file or a pipe, which a script may read. */
final class Terminal {
    private static final int STANDARD_OUTPUT = 1;
    private static final int STANDARD_ERROR = 2;

    private Terminal() {
    }

    static boolean isOnStandardError() {
        return isTerminal(STANDARD_ERROR);
    }

    /** Returns the text of a report in the layout that suits standard output. */
    static String report(final Document document) {
        return isTerminal(STANDARD_OUTPUT) ? TextReport.renderForTerminal(document) : TextReport.render(document);
    }

    private static boolean isTerminal(final int descriptor) {
        try {
            final String target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
            return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty") || target.startsWith("/dev/console");
        } catch (final IOException | UnsupportedOperationException ex) {
            return System.console() != null;
        }
    }
}
