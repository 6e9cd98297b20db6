package io.cairn.bench.peers.cluster;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import org.agrona.IoUtil;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/** One member of a SOFAJRaft cluster. Its RPC server listens only on the loopback interface. */
final class JRaftMember implements AutoCloseable {
    private static final String GROUP = "benchmark";

    private final ExecutorService raftExecutor;
    private final ExecutorService adminExecutor;

    private final RaftGroupService service;
    private final Node node;

    JRaftMember(final int id, final List<PeerId> peers, final MemberSettings settings) {
        final NodeOptions options = options(id, peers, settings);
        final PeerId self = peers.get(id);
        raftExecutor = (ExecutorService) JRaftUtils.createExecutor("jraft-rpc-" + id + '-', options.getRaftRpcThreadPoolSize());
        adminExecutor = (ExecutorService) JRaftUtils.createExecutor("jraft-admin-" + id + '-', options.getCliRpcThreadPoolSize());
        final BoltRpcServer server = new BoltRpcServer(new com.alipay.remoting.rpc.RpcServer(self.getIp(), self.getPort(), true));
        RaftRpcServerFactory.addRaftRequestProcessors(server, raftExecutor, adminExecutor);
        service = new RaftGroupService(GROUP, self, options, server);
        node = service.start();
    }

    private static NodeOptions options(final int id, final List<PeerId> peers, final MemberSettings settings) {
        final RaftOptions raft = new RaftOptions();
        raft.setSync(settings.isSynced());
        raft.setOpenStatistics(false);
        final Path directory = settings.memberDirectory(id);
        IoUtil.ensureDirectoryExists(directory.toFile(), "data");
        final NodeOptions options = new NodeOptions();
        options.setRaftOptions(raft);
        options.setInitialConf(new Configuration(peers));
        options.setFsm(new JRaftMachine(settings.newState()));
        options.setLogUri(directory.resolve("log").toString());
        options.setRaftMetaUri(directory.resolve("meta").toString());
        options.setSnapshotUri(directory.resolve("snapshot").toString());
        options.setSnapshotIntervalSecs(0);
        options.setElectionTimeoutMs((int) TimeUnit.SECONDS.toMillis(MemberSettings.IN_PROCESS_ELECTION_SECONDS));
        return options;
    }

    Node node() {
        return node;
    }

    /** Starts a full snapshot, and returns a future that completes when it has been written. */
    CompletableFuture<Void> takeSnapshot() {
        final CompletableFuture<Void> written = new CompletableFuture<>();
        node.snapshot(status -> {
            if (status.isOk()) {
                written.complete(null);
            } else {
                written.completeExceptionally(new IllegalStateException("SOFAJRaft took no snapshot: " + status.getErrorMsg()));
            }
        });
        return written;
    }

    @Override
    public void close() {
        service.shutdown();
        try {
            service.join();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while a member of SOFAJRaft was to end", ex);
        } finally {
            raftExecutor.shutdownNow();
            adminExecutor.shutdownNow();
        }
    }
}
