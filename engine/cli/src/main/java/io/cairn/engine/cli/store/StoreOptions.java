package io.cairn.engine.cli.store;

import io.cairn.engine.CairnClientContext;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.cli.options.DurationNs;
import io.cairn.engine.cli.options.RestorePoint;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.node.backup.restore.ReadPoint;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

import java.nio.file.Path;

/** The options that select a data directory or a cluster, shared by the commands that read and write keys. */
public final class StoreOptions {
    public static final String SALVAGE = "Reads what is intact in a damaged directory, and names the log entries and keys that may be missing.";

    @Option(names = "--data-dir", scope = ScopeType.INHERIT, paramLabel = "DIR", description = "Data directory, or a backup to read.")
    private Path dataDir;

    @Option(names = "--cluster", scope = ScopeType.INHERIT, paramLabel = "HOST:PORT,...",
        description = "Some or all cluster members, with the addresses they were started with.")
    private String cluster;

    @Mixin
    private ConnectionOptions connection;

    @Option(names = "--cluster-id", scope = ScopeType.INHERIT, paramLabel = "HEX", description = "Fail unless the cluster has this id.")
    private String clusterId;

    @Option(names = "--read-from", scope = ScopeType.INHERIT, paramLabel = "WHO",
        description = "Which member serves reads: leader (the default), any (also linearizable), or local (one member's applied state, possibly "
            + "stale).")
    private ReadFrom readFrom;

    @Option(names = "--large-values", scope = ScopeType.INHERIT,
        description = "Uses buffers for values of 2 to 8 MiB with a cluster whose wal.record.max allows them.")
    private boolean largeValues;

    @Option(names = "--salvage", scope = ScopeType.INHERIT, description = SALVAGE)
    private boolean salvage;

    @Option(names = "--until", scope = ScopeType.INHERIT, paramLabel = "INDEX|TIME",
        description = "Reads the backup that --data-dir names at an earlier point, as in cairn restore.")
    private String until;

    @Option(names = "--as-of", scope = ScopeType.INHERIT, paramLabel = "INDEX|TIME",
        description = "Like --until, but also shows the keys that have expired since that point.")
    private String asOf;

    @Mixin
    private ConfigurationOptions configuration;

    @Option(names = "--durability", scope = ScopeType.INHERIT, paramLabel = "LEVEL",
        description = "Durability of acknowledged writes: os, group or interval (see cairn profile explain durability).")
    private String durability;

    @Option(names = "--timeout", scope = ScopeType.INHERIT, paramLabel = "DURATION", defaultValue = "30s", converter = DurationNs.class,
        description = "How long to wait for an answer (default: ${DEFAULT-VALUE}).")
    private long timeoutNs;

    public boolean mayReadStale() {
        return readFrom == ReadFrom.LOCAL;
    }

    /** Like {@link #open} for reading, but opens a data directory read-only if that is possible. */
    public KvSource openSource(final CommandLine command, final Console console) {
        if (cluster == null) {
            checkLocal(command);
        }
        final ReadPoint point = readPoint(command);
        final KvSource readOnly = cluster == null ? KvReadOnly.tryOpen(dataDir, configuration, salvage, point, console) : null;
        return readOnly != null ? readOnly : open(command, console, KvNode.Purpose.READ, false);
    }

    private ReadPoint readPoint(final CommandLine command) {
        if (until != null && asOf != null) {
            throw new ParameterException(command, "give --until or --as-of, not both");
        }
        final RestorePoint point = RestorePoint.ofOption(command, pointOption(), asOf == null ? until : asOf);
        return point == null ? null : new ReadPoint(point.index(), point.time(), asOf != null);
    }

    private String pointOption() {
        return asOf == null ? "--until" : "--as-of";
    }

    /**
     * Opens the data directory or connects to the cluster that the options select.
     *
     * @param isNamed true if the command uses a named session.
     */
    public KvTarget open(final CommandLine command, final Console console, final KvNode.Purpose purpose, final boolean isNamed) {
        if (until != null || asOf != null) {
            throw new ParameterException(
                command, pointOption() + " is for export and the kv commands that only read, with a backup as the --data-dir");
        }
        if (salvage) {
            throw new ParameterException(
                command, "--salvage is for export and the kv commands that only read, with the --data-dir of a stopped node");
        }
        if (cluster != null) {
            return openCluster(command, console, purpose, isNamed);
        }
        checkLocal(command);
        return KvNode.open(dataDir, configuration, timeoutNs, purpose, console);
    }

    private void checkLocal(final CommandLine command) {
        if (dataDir == null) {
            throw new ParameterException(command, "name the data directory with --data-dir, or a cluster with --cluster");
        }
        connection.rejectIfGiven(command);
        final String remote = clusterId != null ? "--cluster-id" : readFrom != null ? "--read-from" : largeValues ? "--large-values" : null;
        if (remote != null) {
            throw new ParameterException(command, remote + " is for a cluster: name it with --cluster");
        }
        if (durability != null) {
            configuration.values.put("durability", durability);
        }
    }

    private KvTarget openCluster(final CommandLine command, final Console console, final KvNode.Purpose purpose, final boolean isNamed) {
        final String local = dataDir != null ? "--data-dir" : durability != null ? "--durability" : configuration.firstGivenOption();
        if (local != null) {
            throw new ParameterException(command, local + " is for a directory that this process opens: leave it out with --cluster");
        }
        long id = 0;
        if (clusterId != null) {
            try {
                id = Long.parseUnsignedLong(clusterId, 16);
            } catch (final NumberFormatException ex) {
                throw new ParameterException(command, "--cluster-id=" + clusterId + " is not a number of up to 16 hexadecimal digits");
            }
        }
        if (purpose != KvNode.Purpose.READ && readFrom != null && readFrom != ReadFrom.LEADER) {
            throw new ParameterException(command, "--read-from=" + readFrom + " is for get and scan: only the leader takes this command");
        }
        final CairnClientContext context = connection.context(cluster).clusterId(id).readFrom(readFrom == null ? ReadFrom.LEADER : readFrom);
        return KvCluster.open(context, timeoutNs, largeValues, purpose != KvNode.Purpose.READ, isNamed, console);
    }
}
