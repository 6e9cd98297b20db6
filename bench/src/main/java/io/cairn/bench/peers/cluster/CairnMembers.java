package io.cairn.bench.peers.cluster;

import io.cairn.bench.cluster.MemberAddresses;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.Target;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.ConfigKeys;
import org.agrona.CloseHelper;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * A Cairn cluster and a client whose media driver runs on the client's thread. The members have the profile's threading, and run in
 * this process or as {@code cairn node} processes. Not thread-safe.
 */
final class CairnMembers implements Members {
    private static final String CLIENT =
        "snapshots on request alone, as with the others; the client's thread runs its media driver as well; forced: durability=group, otherwise os";
    static final String IN_PROCESS = "default profile, each member in this process with the threads that the profile gives it, UDP; " + CLIENT +
        "; elections after " + MemberSettings.IN_PROCESS_ELECTION_SECONDS + " s";
    static final String AS_PROCESSES = "default profile, each member a process, cairn node, UDP; " + CLIENT;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(5);

    /** The members, if they are in this process. */
    private final List<StorageEngine> engines = new ArrayList<>();
    /** The members and the client, or null if the members are in this process. */
    private ProcessCluster processes;
    private CairnClient client;
    /** One of these is null. */
    private EmbeddedTarget target;
    private CairnOrders orders;

    /** Starts the members, in this JVM or as processes, and connects the client. */
    CairnMembers(final MemberSettings settings, final boolean isProcesses) {
        try {
            // As for Aeron Cluster's client, a long pause of a member counts as latency, and does not fail the run.
            final CairnClientContext context = new CairnClientContext().inFlightMax(settings.inFlightMax()).livenessTimeout(TIMEOUT);
            client = isProcesses ? startProcesses(settings, context) : startEngines(settings, context);
            if (settings.book() != null) {
                orders = new CairnOrders(client, settings.book().flow());
            } else {
                target = new EmbeddedTarget(client.newClient(), settings.bytes(), settings.keys(), settings.inFlightMax(), 1);
            }
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(this);
            throw ex;
        }
    }

    private CairnClient startProcesses(final MemberSettings settings, final CairnClientContext context) {
        final List<String> arguments = settings.cairn().nodeArguments();
        if (settings.book() != null) {
            arguments.addAll(List.of("--machine", BookMachine.class.getName()));
        }
        processes = new ProcessCluster(new MemberProcesses(
            settings.count(), settings.directory(), arguments, settings.jvmFlags(), null, ProcessCluster.READY_TIMEOUT_NS), context);
        processes.resume();
        return processes.client();
    }

    private CairnClient startEngines(final MemberSettings settings, final CairnClientContext context) {
        final MemberAddresses addresses = MemberAddresses.findFree(settings.count());
        for (int id = 0; id < settings.count(); id++) {
            engines.add(StorageEngine.launch(addresses.context(id, settings.directory(), settings.cairn(), new ClusterContext())
                .set(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MIN, MemberSettings.IN_PROCESS_ELECTION_SECONDS + "s")
                .set(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MAX, (MemberSettings.IN_PROCESS_ELECTION_SECONDS + 1) + "s")));
        }
        return CairnClient.connect(context.cluster(addresses.endpoints()).invoker(true).timeout(TIMEOUT));
    }

    @Override
    public Target target() {
        return orders != null ? orders : target;
    }

    @Override
    public boolean isNewJvm() {
        return processes != null;
    }

    @Override
    public List<ProcessHandle> processes() {
        return processes == null ? List.of() : processes.processes().members().stream().map(MemberProcess::handle).toList();
    }

    @Override
    public void keepAlive() {
        client.doWork();
    }

    @Override
    public String lastFailure() {
        return target == null || target.lastFailedStatus() == ReplyStatus.OK ? "" : ReplyStatus.explain(target.lastFailedStatus());
    }

    @Override
    public BooleanSupplier takeSnapshots() {
        if (processes != null) {
            return whenAll(processes.processes().addresses().stream()
                .map(address -> client.administer(address, AdminRequest.withOperation(AdminRequest.SNAPSHOT), SNAPSHOT_TIMEOUT)).toList());
        }
        // Wait until all members have caught up, because a lagging member would snapshot only part of the state.
        final long index = engines.stream().mapToLong(StorageEngine::appliedIndex).max().orElseThrow();
        final CompletableFuture<Void> caughtUp = new CompletableFuture<>();
        final BooleanSupplier isWritten = whenAll(engines.stream().map(engine -> caughtUp.thenCompose(all -> engine.takeSnapshot())).toList());
        return () -> {
            if (!caughtUp.isDone() && engines.stream().allMatch(engine -> engine.appliedIndex() >= index)) {
                caughtUp.complete(null);
            }
            return isWritten.getAsBoolean();
        };
    }

    /** Returns a check that is true once all futures have completed, and that throws if one has failed. */
    static BooleanSupplier whenAll(final List<? extends CompletableFuture<?>> snapshots) {
        final CompletableFuture<Void> all = CompletableFuture.allOf(snapshots.toArray(new CompletableFuture<?>[0]));
        return () -> {
            if (all.isCompletedExceptionally()) {
                all.join();
            }
            return all.isDone();
        };
    }

    @Override
    public void close() {
        // Close the client first, while the members can still process its disconnect.
        CloseHelper.quietCloseAll(target, orders, processes == null ? client : null);
        CloseHelper.close(processes);
        CloseHelper.closeAll(engines);
    }
}
