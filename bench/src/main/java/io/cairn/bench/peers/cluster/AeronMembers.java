package io.cairn.bench.peers.cluster;

import io.aeron.Aeron;
import io.aeron.cluster.client.AeronCluster;
import io.cairn.bench.cluster.InvokedDriver;
import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.load.Target;
import io.cairn.bench.peers.LibraryVersion;
import org.agrona.CloseHelper;
import org.agrona.concurrent.NoOpLock;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** An Aeron Cluster and a client whose media driver runs on the client's thread. Not thread-safe. */
final class AeronMembers implements Members {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long KEEP_ALIVE_NS = TimeUnit.SECONDS.toNanos(5);

    private final List<AeronNode> members = new ArrayList<>();
    private final InvokedDriver driver = new InvokedDriver();
    private final AeronErrors errors = new AeronErrors();
    private Aeron aeron;
    private AeronCluster client;
    private AeronTarget target;
    private long keptAliveNs = System.nanoTime();

    static String configuration() {
        return "Aeron Cluster " + LibraryVersion.fromJarName(AeronCluster.class) + " with Cairn's state machine, "
            + "each member with four threads: media driver (SHARED), "
            + "archive (SHARED), consensus module and service, yielding while they are idle, UDP, socket buffers and window of 2 MiB, datagrams of "
            + "8 KiB; the client's thread runs its media driver as well; forced: fileSyncLevel=1 and catalogFileSyncLevel=1";
    }

    /** Starts the members, in this JVM or as processes, and connects the client. */
    AeronMembers(final MemberSettings settings, final boolean isProcesses) {
        try {
            final int basePort = LoopbackPorts.findFree(AeronMember.ports());
            for (int id = 0; id < settings.count(); id++) {
                members.add(isProcesses ?
                    new AeronProcess(id, basePort, settings, errors) : new AeronMember(id, basePort, settings, errors));
            }
            connect(settings, basePort);
        } catch (final RuntimeException ex) {
            try (this) {
                // Throw a member's error if there is one, because it is more informative than the client's timeout.
                errors.check();
            }
            throw ex;
        }
    }

    private void connect(final MemberSettings settings, final int basePort) {
        aeron = Aeron.connect(new Aeron.Context()
            .aeronDirectoryName(driver.directory().toString())
            .driverAgentInvoker(driver.invoker())
            .useConductorAgentInvoker(true)
            .clientLock(NoOpLock.INSTANCE)
            .errorHandler(errors));
        target = new AeronTarget(driver.invoker(), aeron.conductorAgentInvoker(), errors, settings);
        client = target.connect(new AeronCluster.Context()
            .aeron(aeron)
            .agentInvoker(driver.invoker())
            .ingressChannel("aeron:udp?mtu=" + AeronMember.MTU_BYTES)
            .ingressEndpoints(AeronMember.ingressEndpoints(basePort, settings.count()))
            .egressChannel("aeron:udp?endpoint=127.0.0.1:0")
            .messageTimeoutNs(TIMEOUT_NS));
    }

    @Override
    public Target target() {
        return target;
    }

    @Override
    public boolean isNewJvm() {
        return members.get(0) instanceof AeronProcess;
    }

    @Override
    public List<ProcessHandle> processes() {
        return members.stream().filter(AeronProcess.class::isInstance).map(member -> ((AeronProcess) member).handle()).toList();
    }

    @Override
    public void setPaused(final boolean isPaused) {
        members.forEach(member -> member.setPaused(isPaused));
    }

    @Override
    public void keepAlive() {
        if (System.nanoTime() - keptAliveNs > KEEP_ALIVE_NS && client.sendKeepAlive()) {
            keptAliveNs = System.nanoTime();
        }
        aeron.conductorAgentInvoker().invoke();
        driver.invoker().invoke();
    }

    /** Always returns an empty string, because the benchmark's Aeron service never replies with an error. */
    @Override
    public String lastFailure() {
        return "";
    }

    @Override
    public BooleanSupplier takeSnapshots() {
        final long[] before = members.stream().mapToLong(AeronNode::snapshots).toArray();
        members.get(AeronNode.LEADER_ID).takeSnapshots();
        return () -> IntStream.range(0, before.length).allMatch(id -> members.get(id).snapshots() > before[id]);
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(client, aeron);
        CloseHelper.quietCloseAll(members);
        driver.close();
    }
}
