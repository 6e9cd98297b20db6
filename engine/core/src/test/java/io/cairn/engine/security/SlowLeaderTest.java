package io.cairn.engine.security;

import io.aeron.Aeron;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.PathFaults;
import io.cairn.engine.net.driver.RequestStreams;
import io.cairn.engine.net.driver.Sleeper;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.node.EngineMonitor;
import io.cairn.engine.node.events.EventLog;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.link.Postponement;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.replication.MemberSettings;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftSettings;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.server.ClientGateway;
import io.cairn.engine.rpc.server.EngineRequests;
import io.cairn.engine.rpc.server.GatewaySettings;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.CloseHelper;
import org.agrona.LangUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A client has a lease, a session and a connection with the same timeout, and is not heard again. The leader's time is virtual. */
final class SlowLeaderTest {
    private static final long TIMEOUT_MS = 3_000;
    private static final long STEP_MS = 50;
    private static final List<Long> ALL_KEPT = List.of(1L, 1L, 1L);
    private static final List<Long> ALL_ENDED = List.of(0L, 0L, 0L);

    @TempDir
    private Path dir;
    private long nowMs = 1_700_000_000_000L;
    private boolean isSocketBehind;
    private MediaDriver driver;
    private Aeron aeron;
    private NodeStorage storage;
    private EngineMonitor monitor;
    private Pipeline pipeline;
    private RawClient client;

    /** Shared memory, with a client port that is read to its end unless the test says otherwise. */
    private final class Network implements AeronSource {
        private final AdmissionControl admission = AdmissionControl.ofClient(null);
        private long passes;

        @Override
        public long clientPortPasses() {
            return isSocketBehind ? passes : ++passes;
        }

        @Override
        public Aeron current() {
            return aeron;
        }

        @Override
        public Subscription subscribe(final String channel, final int streamId) {
            return aeron.addSubscription(channel, streamId);
        }

        @Override
        public int invoke(final int driverTurns) {
            return 0;
        }

        @Override
        public AdmissionControl admission() {
            return admission;
        }

        @Override
        public boolean sharesSockets() {
            return false;
        }

        @Override
        public PathFaults pathFaults() {
            return null;
        }

        @Override
        public Sleeper sleeper() {
            return null;
        }

        @Override
        public RequestStreams requestStreams() {
            return null;
        }
    }

    @BeforeEach
    void connect() {
        driver = MediaDriver.launch(
            new MediaDriver.Context().aeronDirectoryName(dir.resolve("aeron").toString()).threadingMode(ThreadingMode.SHARED));
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.aeronDirectoryName()));
        launch();
        client = new RawClient(aeron, 0, 1);
        client.say(ClientMessage.CONNECT, new byte[0]);
        Members.await(() -> heardCount(ClientMessage.CONNECTED) == 1);
        final byte[] opening = new byte[EntryDescriptor.OPEN_HEADER_LENGTH];
        EntryDescriptor.encodeOpen(new UnsafeBuffer(opening), 0, TIMEOUT_MS, 1, new byte[0]);
        request(IngressDescriptor.OPEN_SESSION, opening);
        request(IngressDescriptor.COMMAND, LeaseCommands.grant(LeaseRules.idOf(1), TIMEOUT_MS));
    }

    private void launch() {
        final NodeSettings settings = EngineInternals.conclude(new EngineContext().dataDirectory(dir.resolve("data")).profile("small").handDriven(1)
            .set("threading.mode", "invoker").set("durability", "os").clocks(() -> nowMs, () -> nowMs * 1_000_000));
        final GatewaySettings gateway = new GatewaySettings(0, () -> 0, Map::of, "aeron:ipc", TransportChannels.clientStream(0), true, 16, 4, 0,
            1 << 12, 1 << 18, TransportChannels.SHARED_MEMORY_MTU, TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS), null, MemberTls.disabled(), null,
            new EngineRequests(), settings.nanoClock());
        final RequestSource.Factory clients =
            (registry, counts) -> new ClientGateway(new Network(), gateway, registry, counts, LangUtil::rethrowUnchecked);
        storage = NodeStorage.open(settings);
        monitor = EngineMonitor.open(settings, 0, EventLog.silent());
        pipeline = new Pipeline(settings, storage, new EngineFailure(settings.failureHandler(), false), monitor.statistics(),
            new MemberSettings(0, ClusterConfiguration.of(Membership.of(0)), null, 0, new RaftSettings(), null, null, clients, FeatureLevel.BASE));
        pipeline.start();
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(pipeline, monitor, storage, aeron, driver);
    }

    private void request(final int type, final byte[] payload) {
        final long before = heardCount(ClientMessage.REPLIES);
        client.say(ClientMessage.REQUESTS, RawClient.request(before, type, payload));
        Members.await(() -> heardCount(ClientMessage.REPLIES) > before);
    }

    private long heardCount(final int type) {
        step(0);
        client.poll();
        return client.heard.stream().filter(message -> message.type() == type).count();
    }

    private void step(final long durationMs) {
        nowMs += durationMs;
        // Each cycle runs a random agent.
        for (int cycle = 0; cycle < 50; cycle++) {
            pipeline.doWork();
        }
        pipeline.checkRunning();
    }

    /** Returns the numbers of leases, sessions and connections afterwards. */
    private List<Long> run(final long durationMs) {
        for (long passedMs = 0; passedMs < durationMs; passedMs += STEP_MS) {
            step(STEP_MS);
        }
        return List.of(pipeline.counts().leases.get(), pipeline.counts().sessions.get(), pipeline.counts().remoteClients.get());
    }

    @Test
    void shouldEndEverythingOnTimeOnASoundLeader() {
        assertEquals(ALL_KEPT, run(TIMEOUT_MS - STEP_MS));
        assertEquals(ALL_ENDED, run(LeaseRules.STEP_MS + STEP_MS));
    }

    @Test
    void shouldCountShortBacklogsInFull() {
        for (int i = 0; i < TIMEOUT_MS / 250; i++) {
            isSocketBehind = true;
            run(200);
            isSocketBehind = false;
            run(50);
        }
        assertEquals(ALL_ENDED, run(LeaseRules.STEP_MS));
    }

    @Test
    void shouldEndNothingWhileMessagesWaitInTheSocket() {
        run(1_000);
        isSocketBehind = true;
        assertEquals(ALL_KEPT, run(12_000));
        isSocketBehind = false;
        assertEquals(ALL_KEPT, run(1_400));
        assertEquals(ALL_ENDED, run(800));
    }

    /** As after a failover, when all clients ask at once. The allocation needs the registry's monitor. */
    @Test
    void shouldEndNothingWhileAClientWaitsForItsReplyRing() {
        synchronized (pipeline.clients()) {
            client.say(ClientMessage.OPEN, 1, new byte[0]);
            assertEquals(ALL_KEPT, run(12_000));
        }
        Members.await(() -> heardCount(ClientMessage.OPENED) == 1);
        assertEquals(ALL_ENDED, run(TIMEOUT_MS + LeaseRules.STEP_MS));
    }

    /** A member of an earlier level would ignore the postponement, and end the lease alone. */
    @Test
    void shouldPostponeNoLeaseOrSessionBelowItsFeatureLevel() {
        pipeline.positions().featureLevel.set(FeatureLevel.CHECKED_WRITES - 1);
        isSocketBehind = true;
        assertEquals(List.of(0L, 0L, 1L), run(TIMEOUT_MS + LeaseRules.STEP_MS));
    }

    @Test
    void shouldNotCountAPauseOfTheLeader() {
        step(10 * TimeUnit.NANOSECONDS.toMillis(Postponement.CREDIT_MAX_NS));
        assertEquals(ALL_KEPT, run(2_400));
        assertEquals(ALL_ENDED, run(800));
    }

    @Test
    void shouldEndEverythingWithinTheBoundUnderAFloodThatNeverEnds() {
        isSocketBehind = true;
        assertEquals(ALL_KEPT, run(TimeUnit.NANOSECONDS.toMillis(Postponement.CREDIT_MAX_NS) + TIMEOUT_MS));
        assertEquals(ALL_ENDED, run(TIMEOUT_MS + LeaseRules.STEP_MS));
    }

    @Test
    void shouldKeepTheLeaseAndTheSessionThroughARestart() {
        isSocketBehind = true;
        run(12_000);
        isSocketBehind = false;
        CloseHelper.closeAll(pipeline, monitor, storage);
        launch();
        assertEquals(List.of(1L, 1L, 0L), run(2_000));
        assertEquals(ALL_ENDED, run(1_400));
    }
}
