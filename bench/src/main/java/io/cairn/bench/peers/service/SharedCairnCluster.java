package io.cairn.bench.peers.service;

import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.workload.CairnCalls;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Three {@code cairn node} processes, accessed by all threads through one shared store of a {@link CairnClient}. */
final class SharedCairnCluster implements SharedStore {
    private static final int MEMBERS = 3;
    private static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    /** The default between hosts. */
    private static final int NETWORK_MTU = 1_216;

    private final boolean isDeployed;
    private MemberProcesses processes;
    private CairnClient client;
    private KeyValueStore store;

    /** @param isDeployed true for mutual TLS and the datagrams of a network. */
    SharedCairnCluster(final boolean isDeployed) {
        this.isDeployed = isDeployed;
    }

    @Override
    public String configuration() {
        return "cairn node with default settings, snapshots included; one shared CairnClient.keyValueStore() with default settings" +
            (isDeployed ? "; mutual TLS, datagrams of " + NETWORK_MTU + " bytes" : "");
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        final List<String> arguments = new ArrayList<>(List.of("--set", "durability=" + Turn.durability(isSynced)));
        final CairnClientContext context = new CairnClientContext();
        if (isDeployed) {
            final Certificates files = Certificates.create(directory.resolve("tls"));
            final Path authority = files.certificate(Certificates.AUTHORITY);
            arguments.addAll(List.of("--mtu=" + NETWORK_MTU, "--cacert=" + authority,
                "--cert=" + files.certificate(Certificates.MEMBER), "--key=" + files.key(Certificates.MEMBER)));
            context.mtu(NETWORK_MTU).tls(authority, files.certificate(Certificates.CLIENT), files.key(Certificates.CLIENT));
        }
        processes = new MemberProcesses(MEMBERS, directory, arguments, READY_TIMEOUT_NS);
        client = CairnClient.connect(context.cluster(processes.endpoints()));
        store = client.keyValueStore();
    }

    CairnClient client() {
        return client;
    }

    @Override
    public Client newClient() {
        return new CairnCalls(store, store);
    }

    @Override
    public void close() {
        CloseHelper.closeAll(store, client, processes);
        store = null;
        client = null;
        processes = null;
    }
}
