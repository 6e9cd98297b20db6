package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.net.driver.GivenAeron;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsPeer;
import io.cairn.engine.net.tls.TlsService;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Real drivers, invoked by the test's thread, over shared memory and over UDP on the loopback.
 */
@Timeout(240)
@Tag("full")
final class AeronTransportTest {
    private static final int MEMBERS_MAX = 3;
    private static final SharedSecret SECRET = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));

    /** How members are joined. */
    private enum Way {
        SHARED_MEMORY, UDP, UDP_SEALED
    }

    @TempDir
    Path dir;

    private final int port = Members.freePorts(MEMBERS_MAX * TransportChannels.PORTS);
    private final HostAddresses addresses = new HostAddresses(this::find, System::nanoTime);
    private final Map<String, String> places = new ConcurrentHashMap<>();
    private long connectionTimeoutNs = 60_000_000_000L;
    private boolean isSecretRequired = true;
    private MediaDriver driver;
    /** Null unless the members use TLS. */
    private TestCa ca;
    private final List<TlsService> services = new ArrayList<>();
    private final List<Aeron> clients = new ArrayList<>();
    private final List<AeronTransport> transports = new ArrayList<>();
    private final Map<Integer, PeerAuthenticator> guards = new TreeMap<>();

    @AfterEach
    void close() {
        transports.forEach(AeronTransport::close);
        services.forEach(TlsService::close);
        clients.forEach(Aeron::close);
        if (driver != null) {
            driver.close();
        }
    }

    private InetAddress[] find(final String host) throws UnknownHostException {
        return InetAddress.getAllByName(places.get(host));
    }

    private void launch(final Way way, final int members) {
        driver = MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(dir.resolve("aeron").toString())
            .threadingMode(ThreadingMode.INVOKER)
            .asyncExecutorEnabled(false)
            .clientLivenessTimeoutNs(60_000_000_000L)
            .publicationUnblockTimeoutNs(120_000_000_000L)
            .imageLivenessTimeoutNs(60_000_000_000L)
            .publicationLingerTimeoutNs(100_000_000L)
            .timerIntervalNs(50_000_000L)
            .publicationConnectionTimeoutNs(connectionTimeoutNs)
            .dirDeleteOnStart(true)
            .dirDeleteOnShutdown(true));
        for (int id = 0; id < members; id++) {
            join(way, id, members);
        }
        settle();
    }

    private AeronTransport join(final Way way, final int id, final int members) {
        return join(way, id, members, endpoint(id));
    }

    private AeronTransport join(final Way way, final int id, final int members, final String self) {
        final boolean ipc = way == Way.SHARED_MEMORY;
        final PeerAuthenticator guard =
            way == Way.UDP_SEALED ? new PeerAuthenticator(id, self, SECRET.keysFor("test"), isSecretRequired, System.nanoTime()) : null;
        if (guard != null) {
            guards.put(id, guard);
        }
        final TransportChannels channels = new TransportChannels(addresses, ipc, 1 << 16, 1 << 20, 8192);
        for (int peer = 0; peer < members; peer++) {
            channels.endpoint(peer, peer == id ? self : endpoint(peer));
        }
        final Aeron aeron = Aeron.connect(new Aeron.Context()
            .aeronDirectoryName(driver.aeronDirectoryName())
            .useConductorAgentInvoker(true)
            .driverAgentInvoker(driver.sharedAgentInvoker()));
        clients.add(aeron);
        final AeronTransport transport = new AeronTransport(
            new GivenAeron(aeron, driver), new MessageCodec(5), id, channels, guard, tlsOf(id, self), ca == null ? null : self, System::nanoTime);
        transport.configure(configuration(members));
        transports.add(transport);
        return transport;
    }

    private MemberTls tlsOf(final int id, final String self) {
        if (ca == null) {
            return MemberTls.disabled();
        }
        final TlsPeer member = TlsPeer.member(Integer.toString(id), self);
        final TestCa.Identity identity = ca.issue("CN=member,OU=member", TestCa.names(member.host()));
        final TlsService service = new TlsService(identity.save(dir, "tls-" + id, ca), member, (isWarning, line) -> { }, System::currentTimeMillis);
        services.add(service);
        service.start();
        return new MemberTls(service, true, MemberTls.disabled().refusals());
    }

    /** Those that prove themselves need each other for that. */
    private void settle() {
        while (guards.entrySet().stream().anyMatch(guard ->
            guards.keySet().stream().anyMatch(peer -> !peer.equals(guard.getKey()) && !guard.getValue().control().loadSendKey(peer)))) {
            work();
            transports.forEach(transport -> transport.poll((message, records) -> true, 10));
        }
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + (port + id * TransportChannels.PORTS);
    }

    private ClusterConfiguration configuration(final int members) {
        ClusterConfiguration configuration = ClusterConfiguration.of(Membership.of(IntStream.range(0, members).toArray()));
        for (int id = 0; id < members; id++) {
            configuration = configuration.withEndpoint(id, endpoint(id));
        }
        return configuration;
    }

    private void work() {
        for (final AeronTransport transport : transports) {
            transport.doWork();
        }
    }

    private void send(final AeronTransport from, final Message message, final RecordRun run) {
        while (!from.send(message, run)) {
            work();
        }
    }

    private static Message message(final int type, final int from, final int to, final long term) {
        final Message message = new Message();
        message.type = type;
        message.from = from;
        message.to = to;
        message.term = term;
        return message;
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldCarryMessagesBetweenAllMembers(final Way way) {
        launch(way, 3);
        final List<String> received = new ArrayList<>();
        for (int from = 0; from < 3; from++) {
            for (int to = 0; to < 3; to++) {
                if (from != to) {
                    send(transports.get(from), message(Message.VOTE, from, to, 10 + from), new RecordRun().empty());
                }
            }
        }
        while (received.size() < 6) {
            work();
            for (final AeronTransport transport : transports) {
                transport.poll((message, records) -> received.add(message.from + ">" + message.to + "@" + message.term), 10);
            }
        }
        assertEquals(List.of("0>1@10", "0>2@10", "1>0@11", "1>2@11", "2>0@12", "2>1@12"), received.stream().sorted().toList());
        assertTrue(transports.get(0).isConnected(1));
        assertFalse(transports.get(0).isConnected(0));
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldCarryRecordsInOrderShortAndLong(final Way way) {
        launch(way, 2);
        final List<Long> lengths = new ArrayList<>();
        final int[] payloads = {0, 64, 5_000, 60_000, 120_000, 1};
        long index = 1;
        for (final int payload : payloads) {
            final Message message = message(Message.APPEND, 0, 1, 3);
            message.logIndex = index - 1;
            send(transports.get(0), message, new Records().add(index, 3, payload).run());
            index++;
            work();
            receive(lengths);
        }
        while (lengths.size() < payloads.length) {
            work();
            receive(lengths);
        }
        for (int i = 0; i < payloads.length; i++) {
            assertEquals(payloads[i], lengths.get(i));
        }
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldReportAPartialMessageAndLetAKeepAliveOvertakeIt(final Way way) {
        launch(way, 2);
        final AeronTransport follower = transports.get(1);
        final List<String> seen = new ArrayList<>();
        final Transport.Receiver receiver = (message, records) -> seen.add(message.isKeepAlive ? "keep-alive" : records.count() + " entries");
        final Message append = message(Message.APPEND, 0, 1, 3);
        for (final RecordRun run : List.of(new RecordRun().empty(), new Records().add(1, 3, 100_000).run())) {
            while (!transports.get(0).send(append, run)) {
                work();
                transports.forEach(transport -> transport.poll(receiver, 2));
            }
        }
        while (follower.partialBytes(0) < 20_000) {
            assertTrue(seen.size() < 2, "no part of the message was reported");
            work();
            follower.poll(receiver, 2);
        }
        append.isKeepAlive = true;
        while (!transports.get(0).send(append, new RecordRun().empty())) {
            work();
            // A limit of one fragment leaves none for the log stream.
            transports.forEach(transport -> transport.poll(receiver, 1));
        }
        while (seen.size() < 3) {
            work();
            follower.poll(receiver, seen.size());
        }
        assertEquals(List.of("0 entries", "keep-alive", "1 entries"), seen);
        assertEquals(0, follower.partialBytes(0));
    }

    @Test
    void shouldReportAPartialMessageOverTls() {
        ca = new TestCa("ca");
        shouldReportAPartialMessageAndLetAKeepAliveOvertakeIt(Way.UDP);
    }

    private void receive(final List<Long> lengths) {
        transports.get(1).poll((message, records) -> {
            lengths.add((long)records.buffer().getInt(records.seek(0)) - 48);
            return true;
        }, 10);
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldGiveAMessageAgainThatWasNotTaken(final Way way) {
        launch(way, 2);
        send(transports.get(0), message(Message.APPEND, 0, 1, 7), new RecordRun().empty());
        send(transports.get(0), message(Message.APPEND, 0, 1, 8), new RecordRun().empty());
        final List<Long> seen = new ArrayList<>();
        while (seen.size() < 4) {
            work();
            transports.get(1).poll((message, records) -> {
                seen.add(message.term);
                return seen.size() > 2;
            }, 10);
        }
        assertEquals(List.of(7L, 7L, 7L, 8L), seen);
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldRefuseWhenThereIsNoRoomAndGoOnAfterwards(final Way way) {
        launch(way, 2);
        final RecordRun run = new Records().add(1, 3, 60_000).run();
        send(transports.get(0), message(Message.APPEND, 0, 1, 3), run);
        int sent = 1;
        for (int i = 0; i < 1_000 && transports.get(0).send(message(Message.APPEND, 0, 1, 3), run); i++) {
            sent++;
        }
        assertTrue(sent < 1_000, "a peer that does not read has no room without end");
        final int[] received = {0};
        while (received[0] < sent) {
            work();
            transports.get(1).poll((message, records) -> {
                received[0]++;
                return true;
            }, 10);
        }
        send(transports.get(0), message(Message.APPEND, 0, 1, 4), run);
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldReachAMemberAgainThatWasRestarted(final Way way) {
        launch(way, 2);
        send(transports.get(0), message(Message.VOTE, 0, 1, 1), new RecordRun().empty());
        transports.remove(1).close();
        clients.remove(1).close();
        join(way, 1, 2);
        final long[] term = {0};
        while (term[0] != 9) {
            transports.get(0).send(message(Message.VOTE, 0, 1, 9), new RecordRun().empty());
            work();
            transports.get(0).poll((message, records) -> true, 10);
            transports.get(1).poll((message, records) -> {
                term[0] = message.term;
                return true;
            }, 10);
        }
    }

    /** A freed buffer stays readable, and holds zeros. */
    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldFreeTheBuffersOfLongMessagesWhenTheirSenderHasGone(final Way way) {
        assumeTrue(NativeMemory.hasNativeCode());
        launch(way, 2);
        final AeronTransport leader = transports.get(0);
        final AeronTransport follower = transports.get(1);
        final RecordRun run = new Records().add(1, 3, 100_000).run();
        final UnsafeBuffer entries = new UnsafeBuffer(0, 0);
        final UnsafeBuffer chunk = new UnsafeBuffer(0, 0);
        final Runnable poll = () -> {
            assertFalse(Thread.currentThread().isInterrupted(), "timed out");
            work();
            follower.transferChannel().poll((buffer, offset, length) -> chunk.wrap(buffer, offset + Long.BYTES, length - Long.BYTES), 10);
            follower.poll((message, records) -> {
                entries.wrap(records.buffer());
                return true;
            }, 10);
        };
        boolean isAppendSent = false;
        boolean isChunkSent = false;
        while (entries.capacity() == 0 || chunk.capacity() == 0) {
            isAppendSent = isAppendSent || leader.send(message(Message.APPEND, 0, 1, 3), run);
            isChunkSent = isChunkSent || leader.transferChannel().send(1, new UnsafeBuffer(new byte[8]), Long.BYTES, run.buffer(), 0, run.length());
            leader.poll((message, records) -> true, 10);
            leader.transferChannel().poll((buffer, offset, length) -> { }, 10);
            poll.run();
        }
        poll.run();
        assertEquals(run.buffer(), entries);
        assertEquals(run.buffer(), chunk);
        transports.remove(0).close();
        clients.remove(0).close();
        while (entries.getLong(run.length() / 2) != 0 || chunk.getLong(run.length() / 2) != 0) {
            poll.run();
        }
    }

    @Test
    void shouldFreeTheBuffersOfLongMessagesOverTls() {
        ca = new TestCa("ca");
        shouldFreeTheBuffersOfLongMessagesWhenTheirSenderHasGone(Way.UDP);
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldGiveALongMessageAgainThatWasNotTaken(final Way way) {
        launch(way, 2);
        final RecordRun run = new Records().add(1, 3, 100_000).run();
        send(transports.get(0), message(Message.APPEND, 0, 1, 7), run);
        send(transports.get(0), message(Message.APPEND, 0, 1, 8), run);
        final List<String> seen = new ArrayList<>();
        while (seen.size() < 4) {
            work();
            transports.get(1).poll((message, records) -> {
                seen.add(message.term + (run.buffer().equals(records.buffer()) ? "" : " differs"));
                return seen.size() > 2;
            }, 10);
        }
        assertEquals(List.of("7", "7", "7", "8"), seen);
    }

    /** What cannot be appended, say, must stop the member. */
    @Test
    void shouldHandOnWhatItsReceiverThrows() {
        launch(Way.SHARED_MEMORY, 2);
        send(transports.get(0), message(Message.APPEND, 0, 1, 7), new RecordRun().empty());
        final boolean[] thrown = {false};
        while (!thrown[0]) {
            work();
            try {
                transports.get(1).poll((message, records) -> {
                    throw new IllegalStateException("term " + message.term);
                }, 10);
            } catch (final IllegalStateException ex) {
                assertEquals("term 7", ex.getMessage());
                thrown[0] = true;
            }
        }
    }

    /** A container that comes back with another address. */
    @Test
    void shouldFindAMemberThatComesBackAtAnotherAddress() {
        connectionTimeoutNs = 1_000_000_000L;
        places.put("one", "127.0.0.1");
        launch(Way.UDP, 2);
        final String named = "one:" + (port + TransportChannels.PORTS);
        transports.get(0).configure(configuration(2).withEndpoint(1, named));
        final long[] term = {0};
        exchange(1, term);
        transports.remove(1).close();
        clients.remove(1).close();
        places.put("one", "127.0.0.2");
        final AeronTransport moved = join(Way.UDP, 1, 2, "127.0.0.2:" + (port + TransportChannels.PORTS));
        assertEquals(moved, transports.get(1));
        exchange(2, term);
    }

    @Test
    void shouldEndTheSessionOfAnUnlistedHostOnceTheListIsCurrent() {
        ca = new TestCa("ca");
        launch(Way.UDP, 0);
        final AeronTransport member = join(Way.UDP, 0, 2);
        final AeronTransport elsewhere = join(Way.UDP, 1, 2, "127.0.0.2:" + (port + TransportChannels.PORTS));
        final List<Long> terms = new ArrayList<>();
        final LongConsumer askForVote = term -> {
            elsewhere.send(message(Message.VOTE, 1, 0, term), new RecordRun().empty());
            work();
            elsewhere.poll((message, records) -> true, 10);
            member.poll((message, records) -> terms.add(message.term), 10);
        };
        while (terms.isEmpty()) {
            askForVote.accept(1);
        }
        member.setListCurrent(true);
        askForVote.accept(1);
        final long refused = member.refusedCount();
        while (member.refusedCount() < refused + 100) {
            askForVote.accept(2);
            assertFalse(terms.contains(2L));
        }
    }

    @Test
    void shouldNotBeginToRequireTheSecretWhileTheListMayLackAMember() {
        isSecretRequired = false;
        launch(Way.UDP_SEALED, 2);
        final PeerAuthenticator guard = guards.get(1);
        guard.requireLater(() -> { });
        final long[] term = {0};
        exchange(1, term);
        work();
        assertFalse(guard.isRequired());

        transports.get(1).setListCurrent(true);
        while (!guard.isRequired()) {
            exchange(term[0] + 1, term);
            work();
        }
    }

    private void exchange(final long wanted, final long[] term) {
        while (wanted != term[0]) {
            transports.get(0).send(message(Message.VOTE, 0, 1, wanted), new RecordRun().empty());
            work();
            transports.get(1).poll((message, records) -> {
                term[0] = message.term;
                return true;
            }, 10);
        }
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void shouldDropWhatIsDamagedAndGoOn(final Way way) {
        launch(way, 2);
        final UnsafeBuffer noise = new UnsafeBuffer(new byte[100]);
        final TransportChannels channels = new TransportChannels(addresses, way == Way.SHARED_MEMORY, 1 << 16, 1 << 20, 8192);
        channels.endpoint(1, endpoint(1));
        final var publication = clients.get(0).addPublication(channels.controlChannel(1), channels.controlStreamId(1));
        while (publication.offer(noise) < 0) {
            work();
        }
        send(transports.get(0), message(Message.VOTE, 0, 1, 2), new RecordRun().empty());
        final List<Long> terms = new ArrayList<>();
        while (terms.isEmpty()) {
            work();
            transports.get(1).poll((message, records) -> terms.add(message.term), 10);
        }
        assertEquals(List.of(2L), terms);
    }

    /** It knows the cluster, its members and their encoder, and not the secret. What it sends in fragments is not even put together. */
    @Test
    void shouldTakeNothingOfAStrangerThatSpeaksAsAMember() {
        launch(Way.UDP_SEALED, 2);
        final AeronTransport stranger = join(Way.UDP, 2, 3);
        transports.remove(stranger);
        final List<Long> terms = new ArrayList<>();
        final long refused = guards.get(1).refusedCount();
        for (int sent = 0; sent < 20;) {
            final Message append = message(Message.APPEND, 0, 1, 99);
            final boolean isSent = stranger.send(append, new Records().add(1, 3, sent % 2 == 0 ? 60_000 : 10).run());
            sent += isSent && stranger.send(message(Message.VOTE, 0, 1, 99), new RecordRun().empty()) ? 1 : 0;
            stranger.doWork();
            work();
            transports.get(1).poll((message, records) -> terms.add(message.term), 10);
        }
        send(transports.get(0), message(Message.VOTE, 0, 1, 2), new RecordRun().empty());
        while (terms.isEmpty() || guards.get(1).refusedCount() - refused < 40) {
            stranger.doWork();
            work();
            transports.get(1).poll((message, records) -> terms.add(message.term), 10);
        }
        assertEquals(List.of(2L), terms);
        stranger.close();
    }
}
