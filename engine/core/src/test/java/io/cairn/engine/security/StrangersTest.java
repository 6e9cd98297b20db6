package io.cairn.engine.security;

import io.aeron.Aeron;
import io.aeron.ChannelUriStringBuilder;
import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.cluster.transfer.TransferCodec;
import io.cairn.engine.cluster.transfer.TransferMessage;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.RecordingRelay;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.peer.MessageCodec;
import io.cairn.engine.net.peer.RecordRun;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.raft.Message;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.status.EngineCounter;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

import static io.cairn.engine.security.OverheardCluster.MEMBERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * An unauthenticated peer reaches a cluster's ports. It has a media driver, Cairn's encoders and a recording of all traffic between the members. It
 * must not change the state, stop a member or lock out clients.
 *
 * <p>One member uses an external media driver, so it has no gate and sends no admission tokens. The peer is on that member's
 * host and is therefore admitted at all ports of the others, where only the MACs and the gateway reject it.
 */
@Timeout(400)
@Tag("full")
final class StrangersTest {
    private static final int WITHOUT_GATE = 2;
    private static final long TERM_OF_STRANGER = 1_000_000;
    /** Of a frame of Aeron, whose payload follows. */
    private static final int FRAME_HEADER_LENGTH = 32;
    private static final int FRAME_ALIGNMENT = 32;
    private static final int FRAME_OF_DATA = 1;
    private static final int HELLO_LENGTH = 32;

    @TempDir
    Path dir;

    private OverheardCluster cluster;
    private Members members;
    private MediaDriver driverOfMember;
    private MediaDriver driver;
    private Aeron aeron;

    @BeforeEach
    void launch() {
        driverOfMember = newDriver("outside");
        cluster = new OverheardCluster(dir, member -> {
            if (EngineInternals.memberId(member) == WITHOUT_GATE) {
                member.aeronDirectory(dir.resolve("outside"));
            }
        }, id -> id == WITHOUT_GATE);
        members = cluster.members();
        driver = newDriver("stranger");
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.aeronDirectoryName()));
    }

    private MediaDriver newDriver(final String name) {
        return MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(dir.resolve(name).toString())
            .threadingMode(ThreadingMode.SHARED)
            .asyncExecutorEnabled(false)
            .dirDeleteOnShutdown(true));
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(aeron, driver, cluster, driverOfMember);
    }

    private long refused(final int id) {
        return members.counter(id, EngineCounter.MEMBER_MESSAGES_REFUSED);
    }

    private ExclusivePublication publicationTo(final int port, final int streamId) {
        final ExclusivePublication publication = aeron.addExclusivePublication("aeron:udp?term-length=64k|endpoint=127.0.0.1:" + port, streamId);
        Members.await(publication::isConnected);
        return publication;
    }

    private static void say(final Publication publication, final DirectBuffer buffer, final int length) {
        Members.await(() -> publication.offer(buffer, 0, length) > 0);
    }

    private static int streamOf(final int id, final int port) {
        return TransportChannels.clientStream(id) + port;
    }

    @Test
    void shouldPassOverNoiseOnAllPorts() throws IOException {
        cluster.assertServes(0);
        final String before = cluster.state();
        final Random random = new Random(3);
        final byte[] noise = new byte[1_400];
        try (DatagramSocket socket = new DatagramSocket()) {
            for (int i = 0; i < 20_000; i++) {
                random.nextBytes(noise);
                socket.send(new DatagramPacket(noise, random.nextInt(noise.length), new InetSocketAddress(
                    "127.0.0.1", cluster.port(i % MEMBERS) + i / MEMBERS % TransportChannels.PORTS)));
            }
        }
        // The same behind frames of the network's own, on all ports that are listened to.
        final UnsafeBuffer text = new UnsafeBuffer(noise);
        for (int port = 1; port < 4; port++) {
            try (ExclusivePublication publication = publicationTo(cluster.port(0) + port, streamOf(0, port))) {
                for (int i = 0; i < 2_000; i++) {
                    random.nextBytes(noise);
                    say(publication, text, 1 + random.nextInt(noise.length - 1));
                }
            }
        }
        Members.await(() -> refused(0) >= 2_000);
        assertEquals(before, cluster.state());
        cluster.assertServes(1);
    }

    /** The cluster's identity stands in every message that anybody can read. */
    private long clusterId() {
        final long[] found = {0};
        Members.await(() -> {
            for (final byte[] message : messages(1)) {
                final UnsafeBuffer buffer = new UnsafeBuffer(message);
                if (AuthenticatedStream.hasMacHeader(buffer, 0, message.length) && buffer.getShort(AuthenticatedStream.MAC_HEADER_LENGTH + 2) == 1) {
                    found[0] = buffer.getLong(AuthenticatedStream.MAC_HEADER_LENGTH + 8, ByteOrder.LITTLE_ENDIAN);
                }
            }
            return found[0] != 0;
        });
        return found[0];
    }

    @Test
    void shouldPassOverWellFormedMessagesWithoutASeal() {
        cluster.assertServes(0);
        final String before = cluster.state();
        final MessageCodec codec = new MessageCodec(clusterId());
        final TransferCodec transfers = new TransferCodec(codec::clusterId);
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[1_024]);
        final Message message = new Message();
        message.term = TERM_OF_STRANGER;
        long said = 0;
        for (int to = 0; to < MEMBERS; to++) {
            final int base = cluster.port(to);
            try (ExclusivePublication control = publicationTo(base + 1, streamOf(to, 1));
                ExclusivePublication log = publicationTo(base + 2, streamOf(to, 2));
                ExclusivePublication snapshots = publicationTo(base + 3, streamOf(to, 3))) {
                for (int type = Message.PRE_VOTE; type <= Message.FETCH_RESPONSE; type++) {
                    for (int from = 0; from < 5; from++) {
                        message.type = type;
                        message.from = from;
                        message.to = to;
                        codec.encodePrefix(message, new RecordRun().empty(), buffer, 0);
                        say(control, buffer, MessageCodec.PREFIX_LENGTH);
                        say(log, buffer, MessageCodec.PREFIX_LENGTH);
                        said += 2;
                    }
                }
                for (int type = TransferMessage.OFFER; type <= TransferMessage.BASE; type++) {
                    final TransferMessage transfer = new TransferMessage();
                    transfer.type = type;
                    transfer.from = (to + 1) % MEMBERS;
                    transfer.to = to;
                    transfer.term = TERM_OF_STRANGER;
                    transfer.transferId = 7;
                    transfers.encodePrefix(transfer, 0, buffer, 0);
                    say(snapshots, buffer, TransferCodec.PREFIX_LENGTH);
                }
            }
        }
        final long expected = said;
        Members.await(() -> refused(0) + refused(1) + refused(2) >= expected);
        assertEquals(before, cluster.state());
        cluster.assertServes(1);
    }

    /** @return what members said to the ports with that distance from their first one. */
    private List<byte[]> messages(final int distance) {
        final List<byte[]> found = new ArrayList<>();
        for (final RecordingRelay.Heard heard : cluster.heard()) {
            if ((heard.port() - cluster.port(0)) % TransportChannels.PORTS == distance) {
                final UnsafeBuffer frames = new UnsafeBuffer(heard.bytes());
                for (int at = 0; at + FRAME_HEADER_LENGTH < frames.capacity();) {
                    final int length = frames.getInt(at, ByteOrder.LITTLE_ENDIAN);
                    if (length <= FRAME_HEADER_LENGTH || length > frames.capacity() - at) {
                        break;
                    }
                    if (frames.getShort(at + 6, ByteOrder.LITTLE_ENDIAN) == FRAME_OF_DATA) {
                        final byte[] message = new byte[length - FRAME_HEADER_LENGTH];
                        frames.getBytes(at + FRAME_HEADER_LENGTH, message);
                        found.add(message);
                    }
                    at += (length + FRAME_ALIGNMENT - 1) / FRAME_ALIGNMENT * FRAME_ALIGNMENT;
                }
            }
        }
        return found;
    }

    /** Everything since the founding: to the members that it was meant for and to others, while they run and after they started again. */
    @Test
    void shouldPassOverWhatMembersSaidBefore() throws IOException {
        for (int i = 0; i < 5; i++) {
            cluster.assertServes(i);
        }
        final String before = cluster.state();
        repeat();
        assertEquals(before, cluster.state());
        final int restarted = (members.leader() + 1) % MEMBERS;
        members.restart(restarted);
        members.awaitEqualStates();
        repeat();
        assertEquals(before, cluster.state());
        cluster.assertServes(6);
    }

    private void repeat() throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            for (final RecordingRelay.Heard heard : cluster.heard()) {
                socket.send(new DatagramPacket(heard.bytes(), heard.bytes().length, new InetSocketAddress("127.0.0.1", heard.port())));
            }
        }
        for (int distance = 1; distance < 4; distance++) {
            final List<byte[]> messages = messages(distance);
            for (int to = 0; to < MEMBERS; to++) {
                final long refusedBefore = refused(to);
                try (ExclusivePublication publication = publicationTo(cluster.port(to) + distance, streamOf(to, distance))) {
                    for (final byte[] message : messages) {
                        say(publication, new UnsafeBuffer(message), message.length);
                    }
                }
                final int member = to;
                final long sealed = messages.stream().filter(
                    said -> AuthenticatedStream.hasMacHeader(new UnsafeBuffer(said), 0, said.length)).count();
                assertTrue(distance == 3 || sealed > 0, "nothing was recorded");
                Members.await(() -> refused(member) >= refusedBefore + sealed);
            }
        }
    }

    /** Connections that never prove anything, one after the other, as fast as the network makes them. */
    private final class Endless extends Thread {
        private final int member;
        private volatile boolean isOver;
        private volatile int connections;

        private Endless(final int member) {
            this.member = member;
        }

        @Override
        public void run() {
            final ClientCodec codec = new ClientCodec();
            final int length = ClientCodec.PREFIX_LENGTH + HELLO_LENGTH;
            final UnsafeBuffer buffer = new UnsafeBuffer(new byte[length]);
            final Deque<ExclusivePublication> open = new ArrayDeque<>();
            try (Subscription answers = aeron.addSubscription("aeron:udp?endpoint=127.0.0.1:0", 7)) {
                Members.await(() -> answers.tryResolveChannelEndpointPort() != null);
                final String resolved = answers.tryResolveChannelEndpointPort();
                final int port = Integer.parseInt(resolved.substring(resolved.lastIndexOf(':') + 1));
                while (!isOver) {
                    final ExclusivePublication publication = aeron.addExclusivePublication(new ChannelUriStringBuilder()
                        .media("udp").endpoint(members.endpoint(member)).termLength(1 << 16).linger(0L).build(), TransportChannels.CLIENT_STREAM);
                    open.add(publication);
                    final ClientMessage connect = new ClientMessage().reset(ClientMessage.CONNECT, ++connections);
                    connect.responsePort = port;
                    connect.responseStream = 7;
                    codec.encode(connect, buffer, ClientCodec.PREFIX_LENGTH, HELLO_LENGTH, buffer, 0);
                    final long deadlineNs = System.nanoTime() + 1_000_000_000L;
                    while (!isOver && publication.offer(buffer, 0, length) <= 0 && System.nanoTime() < deadlineNs) {
                        Thread.onSpinWait();
                    }
                    if (open.size() > 64) {
                        open.remove().close();
                    }
                }
            } finally {
                open.forEach(ExclusivePublication::close);
            }
        }
    }

    @Test
    void shouldLetClientsInBesideStrangersThatConnectEndlessly() throws InterruptedException {
        cluster.assertServes(0);
        final int leader = WITHOUT_GATE;
        Members.await(() -> {
            final MemberControl control = EngineAccess.control(members.engine(members.leader()));
            final CompletableFuture<Integer> asked = new CompletableFuture<>();
            control.submit(() -> asked.complete(control.transferLeadership(leader)));
            asked.join();
            return members.engine(leader).isLeader();
        });
        final Endless endless = new Endless(leader);
        endless.start();
        try {
            // From here on all places are taken, and one gives way to the next.
            Members.await(() -> members.counter(leader, EngineCounter.CLIENT_CONNECTIONS_REFUSED) > 0);
            for (int i = 1; i < 6; i++) {
                cluster.assertServes(i);
            }
        } finally {
            endless.isOver = true;
            endless.join();
        }
    }
}
