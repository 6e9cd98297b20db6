package io.cairn.engine.cli.backup;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;

/** Counts the rows of an export or import, shows progress on a terminal, and aborts the operation on SIGINT or SIGTERM. Not thread-safe. */
final class RowProgress {
    private static final int CHECK_ROWS = 256;

    private final Console console;
    private final String verb;
    private final long total;
    private long rows;

    /** @param total the expected number of rows; 0 if unknown. */
    RowProgress(final Console console, final String verb, final long total) {
        this.console = console;
        this.verb = verb;
        this.total = total;
    }

    void onRow() {
        if (++rows % CHECK_ROWS != 0) {
            return;
        }
        if (console.interruption().isRequested()) {
            throw new CliFailure("interrupted");
        }
        if (console.progress().isDue()) {
            console.progress().show(verb + " " + rows + (total == 0 ? "" : " of " + total) + " rows");
        }
    }
}
