package io.cairn.engine.net.driver;

import io.aeron.Subscription;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.auth.AdmissionControl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

/**
 * The sleep of a thread that runs the media driver: far longer than the test may take, so that it ends for a reason or not at all.
 */
@Timeout(60)
final class SocketSelectorTest {
    private static final long LONG_NS = TimeUnit.HOURS.toNanos(1);

    private final int port = Members.freePorts(1);
    @TempDir
    private Path dir;
    private AeronNetwork network;

    @BeforeEach
    void launch() {
        network = AeronNetwork.open(DriverMode.INVOKER, IdleKind.PARK, () -> dir.resolve("aeron"), AdmissionControl.ofClient(null), error -> { });
    }

    @AfterEach
    void close() {
        network.close();
    }

    private Subscription listen() {
        return network.subscribe("aeron:udp?term-length=64k|endpoint=127.0.0.1:" + port, 1);
    }

    @Test
    void shouldWakeForAMessageAndForAnotherThread() throws IOException {
        listen();
        network.sleeper().wake();
        network.sleeper().sleep(LONG_NS);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.send(new DatagramPacket(new byte[64], 64, new InetSocketAddress("127.0.0.1", port)));
        }
        network.sleeper().sleep(LONG_NS);
        assertNotNull(network.current());
    }

    @Test
    void shouldLeaveThePlaceOfASocketFreeThatIsClosed() throws IOException {
        listen().close();
        boolean isFree = false;
        while (!isFree) {
            network.invoke(1);
            try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress("127.0.0.1", port))) {
                isFree = socket.isBound();
            } catch (final IOException ex) {
                Thread.onSpinWait();
            }
        }
        assertNotNull(listen());
    }

    @Test
    void shouldLeaveWaitingToADriverThatHasThreads() {
        try (AeronNetwork shared = AeronNetwork.open(
            DriverMode.SHARED, IdleKind.PARK, () -> dir.resolve("shared"), AdmissionControl.ofClient(null), error -> { })) {
            assertNull(shared.sleeper());
        }
    }
}
