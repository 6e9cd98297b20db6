package io.cairn.bench.peers.cluster;

import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.Target;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.TlsOptions;
import org.agrona.CloseHelper;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** A three-member Cairn cluster of {@code cairn node} processes, started as an operator would start them. Not thread-safe. */
final class ProcessMembers implements Members {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final ProcessCluster cluster;
    private final EmbeddedTarget target;

    private ProcessMembers(final ProcessCluster cluster, final EmbeddedTarget target) {
        this.cluster = cluster;
        this.target = target;
    }

    static String configuration() {
        return "default profile, each member a process, cairn node, UDP; " + CairnMembers.CLIENT;
    }

    static ProcessMembers launch(final MemberSettings settings) {
        final ProcessCluster cluster =
            ProcessCluster.launch(settings.directory(), settings.cairn(), MemberSettings.COUNT, settings.inFlightMax(), null, new TlsOptions());
        try {
            cluster.resume();
            return new ProcessMembers(
                cluster, new EmbeddedTarget(cluster.client().newClient(), settings.bytes(), settings.keys(), settings.inFlightMax(), 1));
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(cluster);
            throw ex;
        }
    }

    @Override
    public Target target() {
        return target;
    }

    @Override
    public boolean isNewJvm() {
        return true;
    }

    @Override
    public void keepAlive() {
        cluster.client().doWork();
    }

    @Override
    public String lastFailure() {
        return CairnMembers.explain(target);
    }

    @Override
    public BooleanSupplier takeSnapshots() {
        return CairnMembers.whenAll(cluster.processes().addresses().stream()
            .map(address -> cluster.client().administer(address, AdminRequest.withOperation(AdminRequest.SNAPSHOT), TIMEOUT)).toList());
    }

    @Override
    public void close() {
        CloseHelper.closeAll(target, cluster);
    }
}
