package io.cairn.bench.peers.cluster;

import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusterControl;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.net.driver.DriverDirectory;
import io.cairn.fsm.KeyValueStateMachine;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One member of Aeron Cluster: media driver, archive, consensus module and service, each on its own thread as in Aeron's samples. */
final class AeronMember implements AeronNode {
    private static final int PORTS = 5;
    private static final long SESSION_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final int ARCHIVE_PORT = 4;
    private static final int SOCKET_BUFFER_BYTES = 2 << 20;
    /** Aeron's documentation recommends this MTU if the network supports it, which loopback does. */
    static final int MTU_BYTES = 8 << 10;
    private static final String HOST = "127.0.0.1:";
    private static final String CHANNEL = "aeron:udp?endpoint=";
    private static final String ANY_PORT = CHANNEL + HOST + 0;
    /** Each snapshot maps new term buffers while the service is paused; the default of 64 MiB would add their page faults to the pause. */
    private static final String SNAPSHOT_CHANNEL = "aeron:ipc?alias=snapshot|term-length=8m";

    private final DriverDirectory driverDirectory;
    private final OrderedState state =
        new OrderedState(System.getProperty(BookMachine.CLASS_PATH) == null ? new KeyValueStateMachine() : new BookMachine());
    /** Yields instead of using Aeron's default backoff, whose sleeps of up to 1 ms make a command that crosses four threads several times slower. */
    private final PausableIdleStrategy idle = new PausableIdleStrategy();
    private MediaDriver driver;
    private Archive archive;
    private ConsensusModule consensus;
    private ClusteredServiceContainer container;

    AeronMember(final int id, final int basePort, final MemberSettings settings, final AeronErrors errors) {
        driverDirectory = DriverDirectory.temporary("benchmark of Aeron Cluster", DriverDirectory.MEMBER_FREE_BYTES);
        try {
            launch(id, basePort, settings, errors);
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(this);
            throw ex;
        }
    }

    private void launch(final int id, final int basePort, final MemberSettings settings, final AeronErrors errors) {
        final int syncLevel = settings.isSynced() ? 1 : 0;
        final Path directory = settings.memberDirectory(id);
        final String aeronDirectory = driverDirectory.get().toString();
        driver = MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(aeronDirectory)
            .threadingMode(ThreadingMode.SHARED)
            .sharedIdleStrategy(idle)
            .asyncExecutorEnabled(false)
            .socketRcvbufLength(SOCKET_BUFFER_BYTES)
            .socketSndbufLength(SOCKET_BUFFER_BYTES)
            .initialWindowLength(SOCKET_BUFFER_BYTES)
            .mtuLength(MTU_BYTES)
            .ipcMtuLength(MTU_BYTES)
            .warnIfDirectoryExists(false)
            .dirDeleteOnStart(true)
            .dirDeleteOnShutdown(true)
            .errorHandler(errors));
        archive = Archive.launch(new Archive.Context()
            .aeronDirectoryName(aeronDirectory)
            .archiveId(id)
            .archiveDir(directory.resolve("archive").toFile())
            .controlChannel(CHANNEL + endpoint(basePort, id, ARCHIVE_PORT))
            .replicationChannel(ANY_PORT)
            .recordingEventsEnabled(false)
            .threadingMode(ArchiveThreadingMode.SHARED)
            .idleStrategySupplier(() -> idle)
            .fileSyncLevel(syncLevel)
            .catalogFileSyncLevel(syncLevel)
            .errorHandler(errors));
        final Path clusterDirectory = directory.resolve("cluster");
        consensus = ConsensusModule.launch(new ConsensusModule.Context()
            .aeronDirectoryName(aeronDirectory)
            .clusterMemberId(id)
            .clusterMembers(members(basePort, settings.count()))
            .appointedLeaderId(LEADER_ID)
            .clusterDir(clusterDirectory.toFile())
            .ingressChannel("aeron:udp")
            .replicationChannel(ANY_PORT)
            .archiveContext(archiveClient())
            .snapshotChannel(SNAPSHOT_CHANNEL)
            .sessionTimeoutNs(SESSION_TIMEOUT_NS)
            .idleStrategySupplier(() -> idle)
            .fileSyncLevel(syncLevel)
            .errorHandler(errors));
        container = ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
            .aeronDirectoryName(aeronDirectory)
            .clusterDir(clusterDirectory.toFile())
            .archiveContext(archiveClient())
            .idleStrategySupplier(() -> idle)
            .snapshotChannel(SNAPSHOT_CHANNEL)
            .clusteredService(new AeronService(state))
            .errorHandler(errors));
    }

    private static AeronArchive.Context archiveClient() {
        return new AeronArchive.Context().controlRequestChannel("aeron:ipc").controlResponseChannel("aeron:ipc");
    }

    private static String members(final int basePort, final int count) {
        return IntStream.range(0, count).mapToObj(id -> IntStream.range(0, PORTS).mapToObj(port -> endpoint(basePort, id, port))
            .collect(Collectors.joining(",", id + ",", ""))).collect(Collectors.joining("|"));
    }

    private static String endpoint(final int basePort, final int id, final int port) {
        return HOST + (basePort + id * PORTS + port);
    }

    /** Returns the number of UDP ports that the entire cluster needs. */
    static int ports() {
        return PORTS * MemberSettings.COUNT;
    }

    /** Returns the members' ingress endpoints, in the format that an Aeron Cluster client expects. */
    static String ingressEndpoints(final int basePort, final int count) {
        return IntStream.range(0, count).mapToObj(id -> id + "=" + endpoint(basePort, id, 0)).collect(Collectors.joining(","));
    }

    @Override
    public long snapshots() {
        return consensus.context().snapshotCounter().get();
    }

    @Override
    public void takeSnapshots() {
        if (!ClusterControl.ToggleState.SNAPSHOT.toggle(consensus.context().controlToggleCounter())) {
            throw new IllegalStateException("Aeron Cluster takes no snapshot now: another one is under way");
        }
    }

    @Override
    public void setPaused(final boolean isPaused) {
        idle.setPaused(isPaused);
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(container, consensus, archive, driver, driverDirectory, state);
    }
}
