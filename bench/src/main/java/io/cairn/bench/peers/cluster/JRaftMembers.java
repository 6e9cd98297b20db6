package io.cairn.bench.peers.cluster;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.PeerId;
import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.load.Target;
import io.cairn.bench.peers.LibraryVersion;
import org.agrona.CloseHelper;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/** A three-member SOFAJRaft cluster in this process, whose members communicate through SOFAJRaft's own RPC. Not thread-safe. */
final class JRaftMembers implements Members {
    private static final Logger SERIALIZER_LOG = Logger.getLogger("com.caucho.hessian");
    private static final String HOST = "127.0.0.1";
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final List<JRaftMember> members = new ArrayList<>();
    private JRaftTarget target;

    static String configuration() {
        return "SOFAJRaft " + LibraryVersion.fromJarName(Node.class)
            + ", each member in this process with its default threads, default options without "
            + "statistics, log in RocksDB, RPC over TCP; tasks are applied in the leader's process, without a client's way over the network; "
            + "copy-on-write snapshots; forced: sync=true, otherwise false; elections after " + MemberSettings.IN_PROCESS_ELECTION_SECONDS + " s";
    }

    JRaftMembers(final MemberSettings settings) {
        // Silence the libraries' warnings about a missing logging backend and about inaccessible JDK fields.
        System.setProperty("sofa.middleware.log.internal.level", "ERROR");
        SERIALIZER_LOG.setLevel(Level.OFF);
        try {
            final List<PeerId> peers = LoopbackPorts.findFreeTcp(MemberSettings.COUNT).stream().map(port -> new PeerId(HOST, port)).toList();
            for (int id = 0; id < peers.size(); id++) {
                members.add(new JRaftMember(id, peers, settings));
            }
            target = new JRaftTarget(this::awaitLeader, new Commands(settings.bytes()), settings.inFlightMax());
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(this);
            throw ex;
        }
    }

    private Node awaitLeader() {
        final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (System.nanoTime() - deadlineNs < 0) {
            for (final JRaftMember member : members) {
                if (member.node().isLeader()) {
                    return member.node();
                }
            }
            LockSupport.parkNanos(POLL_NS);
        }
        throw new IllegalStateException("the members found no leader within " + TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NS) + " s");
    }

    @Override
    public Target target() {
        return target;
    }

    @Override
    public String lastFailure() {
        return target.lastFailure();
    }

    @Override
    public BooleanSupplier takeSnapshots() {
        return CairnMembers.whenAll(members.stream().map(JRaftMember::takeSnapshot).toList());
    }

    @Override
    public void close() {
        CloseHelper.closeAll(members);
    }
}
