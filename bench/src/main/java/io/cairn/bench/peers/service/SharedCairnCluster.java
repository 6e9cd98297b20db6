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
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Three {@code cairn node} processes, accessed by all threads through one shared store of a {@link CairnClient}. */
final class SharedCairnCluster implements SharedStore {
    private static final int MEMBERS = 3;
    private static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);

    private MemberProcesses processes;
    private CairnClient client;
    private KeyValueStore store;

    @Override
    public String configuration() {
        return "cairn node with default settings, snapshots included; one shared CairnClient.keyValueStore() with default settings";
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        processes = new MemberProcesses(MEMBERS, directory, List.of("--set", "durability=" + Turn.durability(isSynced)), READY_TIMEOUT_NS);
        client = CairnClient.connect(new CairnClientContext().cluster(processes.endpoints()));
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
