package io.cairn.engine.net.driver;

import io.aeron.ExclusivePublication;
import io.aeron.FragmentAssembler;
import io.aeron.Subscription;
import io.aeron.driver.status.SystemCounterDescriptor;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.aeron.protocol.StatusMessageFlyweight;
import io.cairn.engine.config.ConfigException;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.AdmissionControl;
import org.agrona.BufferUtil;
import org.agrona.CloseHelper;
import org.agrona.LangUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Runs of datagrams between real sockets on the loopback. */
@Timeout(60)
final class UdpOffloadTest {
    private static final int MTU = 1_216;
    private static final int TERM_LENGTH = 1 << 16;
    private static final int SOL_SOCKET = 1;
    private static final int SO_NO_CHECK = 11;

    private final ByteBuffer term = BufferUtil.allocateDirectAligned(TERM_LENGTH, 64);
    private final ByteBuffer received = ByteBuffer.allocateDirect(TERM_LENGTH);
    private final List<Integer> lengths = new ArrayList<>();
    @TempDir
    private Path dir;
    private DatagramChannel from;
    private DatagramChannel to;
    private RunSender sender;
    private RunReceiver receiver;
    private AeronNetwork network;

    @BeforeEach
    void open() throws IOException {
        from = DatagramChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        to = DatagramChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        to.configureBlocking(false);
        receiver = RunReceiver.of(to, (buffer, length, source) -> lengths.add(length));
        assumeTrue(receiver != null, "this system has no UDP offload");
        sender = newSender();
    }

    @AfterEach
    void close() {
        System.clearProperty(UdpOffload.PROPERTY);
        CloseHelper.closeAll(network, from, to);
    }

    @Test
    void shouldSendWhatFollowsADatagramOnceAndLeaveRetransmissionsToTheCaller() throws IOException {
        append(MTU, MTU, MTU, 96, MTU);

        assertTrue(offer(0, MTU));
        assertEquals(List.of(MTU, MTU, MTU, 96), receiveRun());
        assertTrue(offer(MTU, MTU));
        assertFalse(offer(0, MTU), "a retransmission");
        assertTrue(offer(2 * MTU, MTU));
        assertTrue(offer(3 * MTU, 96));
        assertFalse(offer(3 * MTU + 96, MTU), "a lone datagram");
        assertNull(receiver.receive(received));
    }

    @Test
    void shouldLeaveOnlyTheNewFramesOfADatagramThatHasGrown() {
        append(MTU, 96);
        assertTrue(offer(0, MTU));
        frame(MTU + 96, 64);

        assertFalse(offer(MTU, 96 + 64));
        assertEquals(64, term.remaining());
    }

    @Test
    void shouldStopAtTheReceiversWindow() throws IOException {
        append(MTU, MTU, MTU, MTU);
        sender.onStatus(status(3 * MTU - 1));

        assertTrue(offer(0, MTU));
        assertEquals(List.of(MTU, MTU), receiveRun());
    }

    /** Only the header of padding is sent, so what follows it in the term is no datagram. */
    @Test
    void shouldEndARunBeforePaddingAndStartAgainInTheNextTerm() throws IOException {
        append(MTU, MTU, MTU - 32);
        frame(3 * MTU - 32, TERM_LENGTH - 3 * MTU + 32).headerType(HeaderFlyweight.HDR_TYPE_PAD);
        assertTrue(offer(0, MTU));
        assertEquals(List.of(MTU, MTU), receiveRun());

        lengths.clear();
        sender.onStatus(status(TERM_LENGTH / 2).consumptionTermOffset(TERM_LENGTH / 2 + 3 * MTU));
        for (int i = 0; i < 4; i++) {
            frame(i * MTU, MTU).termId(1);
        }
        assertTrue(offer(0, MTU));
        assertEquals(List.of(MTU, MTU, MTU), receiveRun());
        frame(MTU, MTU).termId(0);
        assertFalse(offer(MTU, MTU), "a retransmission from the previous term");
    }

    @Test
    void shouldNotUseTheDescriptorOfAClosedSocket() throws IOException {
        append(MTU, MTU);
        from.close();
        // It gets the lowest free descriptor.
        from = DatagramChannel.open();
        assertFalse(offer(0, MTU));

        to.close();
        assertNull(receiver.receive(received));
    }

    /** The kernel refuses a run without checksums, as it does for a device that cannot compute them. */
    @Test
    void shouldLoseNothingAndStopTryingWhenASendFails() {
        append(MTU, MTU, MTU);
        assertEquals(0, SocketCalls.option(UdpOffload.descriptorOf(from), SOL_SOCKET, SO_NO_CHECK, 1));
        assertFalse(offer(0, MTU));

        assertEquals(0, SocketCalls.option(UdpOffload.descriptorOf(from), SOL_SOCKET, SO_NO_CHECK, 0));
        assertFalse(offer(MTU, MTU));
        assertNull(receiver.receive(received));
    }

    @Test
    void shouldKeepSendingRunsAfterThePeerWasAway() throws IOException {
        final InetSocketAddress address = (InetSocketAddress)to.getLocalAddress();
        from.connect(address);
        to.close();
        from.write(ByteBuffer.allocate(1));
        append(MTU, MTU, MTU);
        assertFalse(offer(0, MTU), "the connection is refused");

        assertTrue(offer(MTU, MTU));
    }

    @Test
    void shouldNotUseASocketThatRefusesTheOption() throws IOException {
        try (SocketChannel tcp = SocketChannel.open()) {
            assertEquals(UdpOffload.NONE, UdpOffload.descriptorOf(tcp));
        }
    }

    @Test
    void shouldObeyTheProperty() throws IOException {
        System.setProperty(UdpOffload.PROPERTY, "false");
        sender = newSender();
        append(MTU, MTU);
        assertFalse(offer(0, MTU));
        assertNull(RunReceiver.of(from, (buffer, length, source) -> lengths.add(length)));

        System.setProperty(UdpOffload.PROPERTY, "of");
        assertTrue(assertThrows(ConfigException.class, this::listen).getMessage().contains("true or false"));
    }

    @Test
    void shouldCheckEachDatagramOfARunThatMixesStreams() throws IOException {
        final Subscription subscription = listen();
        final InetSocketAddress port = new InetSocketAddress("127.0.0.1", Endpoints.port(subscription.resolvedEndpoint()));
        from.send(setup(1).byteBuffer(), port);
        from.send(setup(2).byteBuffer(), port);
        runUntil(() -> subscription.imageCount() == 2);
        frame(0, MTU).sessionId(1).termOffset(0);
        frame(MTU, MTU).sessionId(2).termOffset(0).version((short)9);
        frame(2 * MTU, MTU).sessionId(2).termOffset(0);
        frame(3 * MTU, 64).sessionId(1).termOffset(MTU);
        final SocketMessage run = new SocketMessage();
        run.destination(port);

        assertEquals(3 * MTU + 64, run.send(UdpOffload.descriptorOf(from), BufferUtil.address(term), 3 * MTU + 64, MTU));

        final List<String> seen = new ArrayList<>();
        runUntil(() -> subscription.poll((data, at, length, header) -> seen.add(header.sessionId() + ":" + length), 9) == 0 && seen.size() >= 3);
        assertEquals(List.of("1:1184", "1:32", "2:1184"), seen.stream().sorted().toList());
        assertEquals(1, counter(SystemCounterDescriptor.INVALID_PACKETS));
    }

    @ParameterizedTest
    @ValueSource(ints = {MTU, 8_192})
    void shouldDeliverMessagesOfAllLengthsOverManyTermsWithoutRetransmissions(final int mtu) {
        final Subscription subscription = listen();
        final ExclusivePublication publication =
            network.current().addExclusivePublication("aeron:udp?term-length=256k|mtu=" + mtu + "|endpoint=" + subscription.resolvedEndpoint(), 1);
        final ArrayDeque<byte[]> expected = new ArrayDeque<>();
        final FragmentAssembler checker = new FragmentAssembler((data, at, length, header) -> {
            final byte[] actual = new byte[length];
            data.getBytes(at, actual);
            assertArrayEquals(expected.remove(), actual);
        });
        final Random random = new Random(mtu);
        runUntil(() -> subscription.isConnected() && publication.isConnected());
        runUntil(() -> {
            for (int i = random.nextInt(6); i > 0 && publication.position() < 4 << 20; i--) {
                final byte[] message = new byte[random.nextInt(1 << 4 + random.nextInt(12))];
                random.nextBytes(message);
                if (publication.offer(new UnsafeBuffer(message)) > 0) {
                    expected.add(message);
                }
            }
            subscription.poll(checker, Integer.MAX_VALUE);
            return publication.position() >= 4 << 20 && expected.isEmpty();
        });
        assertEquals(0, counter(SystemCounterDescriptor.FLOW_CONTROL_OVER_RUNS));
        assumeTrue(!SocketBuffers.granted().isLimited(), "a small socket buffer may drop datagrams");
        assertEquals(0, counter(SystemCounterDescriptor.RETRANSMITS_SENT));
    }

    /** The JVM of the tests has only IPv4. */
    @Test
    void shouldMoveRunsOverIpv6() throws Exception {
        final Path addresses = Path.of("/proc/net/if_inet6");
        assumeTrue(Files.exists(addresses) && Files.readString(addresses).contains("0".repeat(31) + "1"), "the loopback has no IPv6 address");
        final Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
            "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-Djava.net.preferIPv6Addresses=true",
            "-cp", System.getProperty("java.class.path"), UdpOffloadTest.class.getName()).redirectErrorStream(true).start();
        final String output = new String(process.getInputStream().readAllBytes());
        assertEquals(0, process.waitFor(), output);
    }

    public static void main(final String[] args) throws IOException {
        assertEquals(InetAddress.getByName("::1"), InetAddress.getLoopbackAddress());
        final UdpOffloadTest test = new UdpOffloadTest();
        test.open();
        test.shouldSendWhatFollowsADatagramOnceAndLeaveRetransmissionsToTheCaller();
    }

    private RunSender newSender() throws IOException {
        final RunSender runs = new RunSender(from, (InetSocketAddress)to.getLocalAddress());
        runs.onSetup(setup(1));
        runs.onStatus(status(TERM_LENGTH / 2));
        return runs;
    }

    private static SetupFlyweight setup(final int sessionId) {
        final SetupFlyweight setup = new SetupFlyweight(ByteBuffer.allocate(SetupFlyweight.HEADER_LENGTH));
        setup.headerType(HeaderFlyweight.HDR_TYPE_SETUP).frameLength(SetupFlyweight.HEADER_LENGTH);
        return setup.sessionId(sessionId).streamId(1).termLength(TERM_LENGTH).mtuLength(MTU);
    }

    private static StatusMessageFlyweight status(final int window) {
        final StatusMessageFlyweight status = new StatusMessageFlyweight(ByteBuffer.allocate(StatusMessageFlyweight.HEADER_LENGTH));
        return status.sessionId(1).streamId(1).receiverWindowLength(window);
    }

    private DataHeaderFlyweight frame(final int offset, final int length) {
        final DataHeaderFlyweight frame = new DataHeaderFlyweight();
        frame.wrap(term, offset, length);
        frame.headerType(HeaderFlyweight.HDR_TYPE_DATA).flags(DataHeaderFlyweight.BEGIN_AND_END_FLAGS).frameLength(length);
        return frame.sessionId(1).streamId(1).termOffset(offset);
    }

    private void append(final int... frameLengths) {
        int offset = 0;
        for (final int length : frameLengths) {
            offset += frame(offset, length).frameLength();
        }
    }

    private boolean offer(final int offset, final int length) {
        return sender.trySend(term.limit(offset + length).position(offset));
    }

    private List<Integer> receiveRun() throws IOException {
        to.configureBlocking(true);
        assertEquals(from.getLocalAddress(), receiver.receive(received));
        to.configureBlocking(false);
        lengths.add(received.position());
        return lengths;
    }

    private Subscription listen() {
        network = AeronNetwork.open(
            DriverMode.INVOKER, IdleKind.PARK, () -> dir.resolve("aeron"), AdmissionControl.ofClient(null), LangUtil::rethrowUnchecked);
        final Subscription subscription = network.subscribe("aeron:udp?endpoint=127.0.0.1:0", 1);
        runUntil(() -> subscription.resolvedEndpoint() != null);
        return subscription;
    }

    private void runUntil(final BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertFalse(Thread.currentThread().isInterrupted(), "timed out");
            network.invoke(1);
        }
    }

    private long counter(final SystemCounterDescriptor counter) {
        return network.current().countersReader().getCounterValue(counter.id());
    }
}
