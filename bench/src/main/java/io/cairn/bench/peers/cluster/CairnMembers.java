package io.cairn.bench.peers.cluster;

import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.Target;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.CloseHelper;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * A three-member Cairn cluster in this process, with the profile's threading, and a client whose media driver runs on the client's thread. Not
 * thread-safe.
 */
final class CairnMembers implements Members {
    static final String CLIENT =
        "snapshots on request alone, as with the others; the client's thread runs its media driver as well; forced: durability=group, otherwise os";
    private static final int PORTS = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final List<StorageEngine> engines = new ArrayList<>();
    private final int basePort = LoopbackPorts.findFree(PORTS * MemberSettings.COUNT);
    private CairnClient client;
    private EmbeddedTarget target;

    private CairnMembers() {
    }

    static String configuration() {
        return "default profile, each member in this process with the threads that the profile gives it, UDP; " + CLIENT;
    }

    static CairnMembers launch(final MemberSettings settings) {
        final CairnMembers cluster = new CairnMembers();
        try {
            for (int id = 0; id < MemberSettings.COUNT; id++) {
                cluster.engines.add(StorageEngine.launch(cluster.context(settings, id)));
            }
            cluster.client = CairnClient.connect(clientContext(cluster.endpoints(), settings));
            cluster.target = new EmbeddedTarget(cluster.client.newClient(), settings.bytes(), settings.keys(), settings.inFlightMax(), 1);
            return cluster;
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(cluster);
            throw ex;
        }
    }

    private EngineContext context(final MemberSettings settings, final int id) {
        final ClusterContext cluster = new ClusterContext().memberId(id);
        for (int member = 0; member < MemberSettings.COUNT; member++) {
            cluster.member(member, endpoint(member));
        }
        return settings.cairn().context(settings.memberDirectory(id)).cluster(cluster);
    }

    /** Returns the context of a client in invoker mode, which has no thread of its own. */
    static CairnClientContext clientContext(final String endpoints, final MemberSettings settings) {
        return new CairnClientContext().cluster(endpoints).invoker(true).inFlightMax(settings.inFlightMax()).timeout(TIMEOUT);
    }

    private String endpoints() {
        final StringJoiner endpoints = new StringJoiner(",");
        for (int id = 0; id < MemberSettings.COUNT; id++) {
            endpoints.add(endpoint(id));
        }
        return endpoints.toString();
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + (basePort + PORTS * id);
    }

    @Override
    public Target target() {
        return target;
    }

    @Override
    public String lastFailure() {
        return explain(target);
    }

    static String explain(final EmbeddedTarget target) {
        return target.lastFailedStatus() == ReplyStatus.OK ? "" : ReplyStatus.explain(target.lastFailedStatus());
    }

    @Override
    public BooleanSupplier takeSnapshots() {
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
        CloseHelper.quietCloseAll(target, client);
        CloseHelper.closeAll(engines);
    }
}
