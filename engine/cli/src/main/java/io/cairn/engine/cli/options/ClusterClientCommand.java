package io.cairn.engine.cli.options;

import io.cairn.engine.CairnClient;
import io.cairn.engine.cli.command.Subcommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of the commands that work only on a cluster. */
public abstract class ClusterClientCommand extends Subcommand {
    @Option(names = "--cluster", required = true, paramLabel = "HOST:PORT,...",
        description = "Some or all cluster members, with the addresses they were started with.")
    protected String cluster;

    @Mixin
    private ConnectionOptions connection;

    protected final CairnClient connect() {
        return CairnClient.connect(connection.context(cluster));
    }
}
