package io.cairn.engine.cli.backup;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.export.TableSelection;
import picocli.CommandLine.Option;

import java.util.List;

/** The option that selects the tables of an export or import. */
final class TableOptions {
    @Option(names = "--table", paramLabel = "NAME",
        description = "Only this table, with its codecs. Repeat it for several. The default table is named 'default'.")
    private List<String> names;

    TableSelection selection() {
        try {
            return names == null ? TableSelection.ALL : TableSelection.of(names);
        } catch (final IllegalArgumentException ex) {
            throw new CliFailure(ex.getMessage());
        }
    }
}
