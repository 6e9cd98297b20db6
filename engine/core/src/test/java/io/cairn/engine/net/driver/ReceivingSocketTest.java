package io.cairn.engine.net.driver;

import io.aeron.Subscription;
import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.auth.Frames;
import org.agrona.CloseHelper;
import org.agrona.LangUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A member's client port in a real driver, run by hand in virtual time. Linux delivers a datagram on the loopback before the send returns. */
@EnabledOnOs(OS.LINUX)
final class ReceivingSocketTest {
    private final InetSocketAddress port = new InetSocketAddress("127.0.0.1", Members.freePorts(TransportChannels.PORTS));
    private long nowNs = 1;
    private AeronNetwork network;
    private Subscription requests;
    private DatagramChannel client;

    @BeforeEach
    void open(@TempDir final Path dir) throws IOException {
        network = new AeronNetwork(DriverMode.INVOKER, IdleKind.BACKOFF, () -> dir.resolve("aeron"), AdmissionControl.ofMember(null, false),
            LangUtil::rethrowUnchecked, () -> nowNs);
        network.start();
        final String endpoint = "127.0.0.1:" + port.getPort();
        network.memberChannels(0, false, 1 << 20, Datagrams.BY_NETWORK, endpoint, null);
        requests = network.subscribe("aeron:udp?endpoint=" + endpoint, TransportChannels.CLIENT_STREAM);
        run();
        client = DatagramChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        client.configureBlocking(false);
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(client, network);
    }

    private void run() {
        for (int i = 0; i < 100; i++) {
            network.invoke(1);
        }
    }

    private void sendSetup(final int sessionId) throws IOException {
        final SetupFlyweight setup = Frames.setup(sessionId, TransportChannels.CLIENT_STREAM, 1 << 16);
        client.send(ByteBuffer.wrap(setup.byteArray(), 0, SetupFlyweight.HEADER_LENGTH), port);
    }

    private int countAnswers() throws IOException {
        int count = 0;
        while (client.receive(ByteBuffer.allocate(64)) != null) {
            count++;
        }
        return count;
    }

    @Test
    void shouldReadWhatHasArrivedInOneTurnUpToItsLimit() throws IOException {
        final UnsafeBuffer probe = new UnsafeBuffer(new byte[ProbeDescriptor.LENGTH_MIN]);
        ProbeDescriptor.encode(probe, ProbeDescriptor.PROBE, 0, probe.capacity(), 0);
        for (int i = 0; i < ReceivingSocket.MEMBER_READS_MAX + 5; i++) {
            client.send(ByteBuffer.wrap(probe.byteArray()), port);
        }
        final long passes = network.clientPortPasses();

        network.invoke(1);
        assertEquals(ReceivingSocket.MEMBER_READS_MAX, countAnswers());
        assertEquals(passes, network.clientPortPasses());
        network.invoke(1);
        assertEquals(5, countAnswers());
        assertEquals(passes + 1, network.clientPortPasses());
    }

    @Test
    void shouldKeepItsStreamsAndAllocateOnlyForAClientThatStillWaitsAfterAPause() throws IOException {
        sendSetup(1);
        run();
        assertEquals(1, requests.imageCount());

        for (int frame = 0; frame < 100; frame++) {
            sendSetup(2 + frame / 10);
        }
        nowNs += TimeUnit.SECONDS.toNanos(20);
        run();
        for (int i = 0; i < 30; i++) {
            nowNs += TimeUnit.MILLISECONDS.toNanos(100);
            run();
        }
        assertEquals(1, requests.imageCount());

        sendSetup(11);
        run();
        assertEquals(2, requests.imageCount());
    }
}
