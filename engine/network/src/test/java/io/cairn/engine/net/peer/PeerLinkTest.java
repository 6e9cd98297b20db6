package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A way that the driver refuses is asked for again, and not in every cycle. */
@Timeout(60)
final class PeerLinkTest {
    @TempDir
    Path dir;

    private MediaDriver launch() {
        return MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(dir.resolve("aeron").toString())
            .threadingMode(ThreadingMode.INVOKER)
            .asyncExecutorEnabled(false)
            .errorHandler(error -> { })
            .dirDeleteOnShutdown(true));
    }

    private static Aeron connect(final MediaDriver driver) {
        return Aeron.connect(new Aeron.Context()
            .aeronDirectoryName(driver.aeronDirectoryName())
            .useConductorAgentInvoker(true)
            .driverAgentInvoker(driver.sharedAgentInvoker())
            .errorHandler(error -> { }));
    }

    @Test
    void shouldKeepABackPressuredPublicationOnlyWhileThePeerReads() {
        try (MediaDriver driver = launch();
            Aeron aeron = connect(driver);
            Subscription peer = aeron.addSubscription("aeron:ipc", 1);
            PeerLink link = new PeerLink(aeron, "aeron:ipc?term-length=64k", 1)) {
            final UnsafeBuffer kibibyte = new UnsafeBuffer(new byte[992]);
            for (int sent = 0; sent < 20;) {
                driver.sharedAgentInvoker().invoke();
                aeron.conductorAgentInvoker().invoke();
                link.doWork(0);
                sent += peer.isConnected() && link.isConnected() && link.publication().offer(kibibyte) > 0 ? 1 : 0;
            }
            int seconds = 0;
            while (link.rebuiltCount() == 0 && seconds < 40) {
                peer.poll((buffer, offset, length, header) -> { }, 1);
                driver.sharedAgentInvoker().invoke();
                link.checkOffer(Publication.BACK_PRESSURED);
                link.doWork(TimeUnit.SECONDS.toNanos(++seconds));
            }
            assertTrue(seconds > 20, "replaced after " + seconds + " s");
            assertEquals(1, link.rebuiltCount());
        }
    }

    @Test
    void shouldPauseLongerEachTimeWhenTheDriverRefuses() {
        try (MediaDriver driver = launch();
            Aeron aeron = connect(driver);
            PeerLink link = new PeerLink(aeron, "aeron:udp?endpoint=127.0.0.1:20001|mtu=7", 1)) {
            final long startNs = System.nanoTime();
            while (link.rebuiltCount() < 4) {
                driver.sharedAgentInvoker().invoke();
                aeron.conductorAgentInvoker().invoke();
                link.doWork(System.nanoTime());
                assertNull(link.publication());
            }
            assertTrue(System.nanoTime() - startNs >= TimeUnit.MILLISECONDS.toNanos(10 + 20 + 40), "it did not pause");
        }
    }
}
