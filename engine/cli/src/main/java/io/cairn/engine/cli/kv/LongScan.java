package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.KeyValueCommands;

import java.util.function.Consumer;

/**
 * Answers a scan of {@code kv batch} whose rows exceed one reply. The answer begins with the number of rows, so one pinned state is read twice: to
 * count them, and to print them.
 */
final class LongScan {
    private static final int FLUSH_BYTES = 32 * 1024;

    private LongScan() {
    }

    /** Prints the answer, except for an end that stays in the line's output. All earlier answers must have been printed. It blocks. */
    static void answer(final BatchLine line, final KvSource source, final Console console) {
        try (Version version = source.version()) {
            final long count = read(version, line, row -> { });
            line.beginRows(count);
            print(version, line, count, console);
        } catch (final KeyValueException ex) {
            line.error(ReplyStatus.name(ex.status()), ex.getMessage());
        }
    }

    private static void print(final Version version, final BatchLine line, final long count, final Console console) {
        String problem;
        try {
            final long printed = read(version, line, row -> {
                line.addRow(row);
                if (line.output().size() >= FLUSH_BYTES) {
                    console.printBytes(line.output());
                }
            });
            problem = printed == count ? null : "it has " + printed + " of " + count + " rows";
        } catch (final KeyValueException ex) {
            problem = ex.getMessage();
        }
        if (problem != null) {
            throw new CliFailure("the last answer, to a scan, is incomplete: " + problem + "; resend from that line");
        }
    }

    private static long read(final Version version, final BatchLine line, final Consumer<Row> rows) {
        final long[] count = {0};
        VersionScan.rows(version, KeyValueCommands.DEFAULT_TABLE, line.range(), row -> {
            rows.accept(row);
            return ++count[0] < line.rowsMax();
        });
        return count[0];
    }
}
