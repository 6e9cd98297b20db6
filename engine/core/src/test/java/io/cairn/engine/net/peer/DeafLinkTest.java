package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.driver.GivenAeron;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** A driver that has no room for what a peer sends passes over that session for ever. Two members, each with a driver, on the test's thread. */
@Timeout(120)
final class DeafLinkTest {
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(30);
    private static final int LOOKS = 3;

    @TempDir
    Path dir;

    private final int port = Members.freePorts(2 * TransportChannels.PORTS);
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<AeronTransport> transports = new ArrayList<>();
    private final List<Throwable> errors = new ArrayList<>();
    private final List<Long> terms = new ArrayList<>();
    private long skewNs;

    @AfterEach
    void close() {
        for (int i = opened.size() - 1; i >= 0; i--) {
            CloseHelper.close(opened.get(i));
        }
    }

    private void launch(final int id) {
        final MediaDriver driver = MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(dir.resolve("aeron-" + id).toString())
            .threadingMode(ThreadingMode.INVOKER)
            .asyncExecutorEnabled(false)
            .errorHandler(errors::add)
            .dirDeleteOnShutdown(true));
        opened.add(driver);
        final Aeron aeron = Aeron.connect(new Aeron.Context()
            .aeronDirectoryName(driver.aeronDirectoryName())
            .useConductorAgentInvoker(true)
            .driverAgentInvoker(driver.sharedAgentInvoker()));
        opened.add(aeron);
        final TransportChannels channels =
            new TransportChannels(new HostAddresses(InetAddress::getAllByName, System::nanoTime), false, 1 << 16, 1 << 20, 1408);
        channels.endpoint(id, endpoint(id));
        final AeronTransport transport = new AeronTransport(
            new GivenAeron(aeron, driver), new MessageCodec(5), id, channels, null, MemberTls.disabled(), null, () -> System.nanoTime() + skewNs);
        opened.add(transport);
        transport.configure(ClusterConfiguration.of(Membership.of(0, 1)).withEndpoint(0, endpoint(0)).withEndpoint(1, endpoint(1)));
        transports.add(transport);
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + (port + id * TransportChannels.PORTS);
    }

    private void work() {
        transports.forEach(AeronTransport::doWork);
        transports.get(1).poll((message, records) -> terms.add(message.term), 10);
    }

    private boolean send(final int type, final long term) {
        final Message message = new Message();
        message.type = type;
        message.from = 0;
        message.to = 1;
        message.term = term;
        return transports.get(0).send(message, new RecordRun().empty());
    }

    private void await(final String what, final BooleanSupplier condition) {
        final long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - startNs < PATIENCE_NS, "waited in vain: " + what);
            work();
        }
    }

    @Test
    void shouldBeHeardAgainWhenThePeerHadNoRoomOnce() throws IOException {
        launch(0);
        final Path images = dir.resolve("aeron-1").resolve("images");
        final Path away = dir.resolve("aeron-1").resolve("away");
        launch(1);
        Files.move(images, away);
        await("both streams are refused", () -> errors.size() >= 2);
        Files.move(away, images);
        for (int i = 0; i < LOOKS; i++) {
            skewNs += TimeUnit.SECONDS.toNanos(1);
            work();
        }
        await("a vote arrives", () -> send(Message.VOTE, 7));
        await("an append arrives", () -> send(Message.APPEND, 8));
        await("both are read", () -> terms.contains(7L) && terms.contains(8L));
    }
}
