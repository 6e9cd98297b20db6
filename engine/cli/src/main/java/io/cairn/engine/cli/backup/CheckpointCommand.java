package io.cairn.engine.cli.backup;

import io.cairn.engine.Checkpoint;
import io.cairn.engine.cli.command.DirectoryArgument;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.store.KvNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.List;

/** Implements {@code cairn checkpoint}, which makes an independent store from a running or stopped one. */
@Command(
    name = "checkpoint",
    description = "Makes an independent store from a running or stopped one, with every write acknowledged so far.",
    footer = {
        "",
        "On the same file system the snapshot files are hard-linked, which saves space but is no protection against a bad disk: use "
            + "'cairn backup' for that. Pass the --profile, --config and --set that the source runs with."
    })
public final class CheckpointCommand extends DirectoryCommand implements Runnable {
    @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory of the source.")
    private List<String> positionals;

    @Option(names = "--to", paramLabel = "TARGET", required = true, description = "Data directory to create; it must be new or empty.")
    private Path target;

    @Option(names = "--allow-stale", description = "Accept a source that may lack acknowledged writes, such as a cluster member's directory.")
    private boolean isStaleAllowed;

    @Option(names = "--no-verify", description = "Do not read the linked files. That is quick at any size, but damage goes unnoticed.")
    private boolean isUnverified;

    @Mixin
    private ConfigurationOptions configuration;

    @Override
    public void run() {
        final DirectoryArgument source = argument(positionals);
        if (!source.positionals().isEmpty()) {
            throw usageError("name the source with DIR or --data-dir, not both");
        }
        final Checkpoint checkpoint = new Checkpoint(target).allowStale(isStaleAllowed).verify(!isUnverified)
            .progress(root.console().progress());
        final Checkpoint.Report report = KvNode.conclude(() -> checkpoint.take(configuration.context(source.directory())));
        KvNode.warn(report.warnings(), root.console());
        root.console().printLine(root.isJson() ?
            new Json().object().put("index", report.index()).put("timestampMs", report.time().toEpochMilli())
                .put("linkedBytes", report.linkedBytes()).put("current", report.isCurrent()).put("warnings", report.warnings().size())
                .endObject().toString() :
            "OK index=" + report.index() + " linked=" + report.linkedBytes());
    }
}
