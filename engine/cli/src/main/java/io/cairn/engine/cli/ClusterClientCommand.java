package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of the commands that work only on a cluster. */
abstract class ClusterClientCommand extends Subcommand {
    @Option(names = "--cluster", required = true, paramLabel = "HOST:PORT,...",
        description = "Some or all cluster members, with the addresses they were started with.")
    String cluster;

    @Mixin
    private ConnectionOptions connection;

    final CairnClient connect() {
        return CairnClient.connect(connection.context(cluster));
    }
}
