package io.cairn.engine.net.driver;

import io.cairn.engine.net.driver.VirtualPath.Link;
import io.cairn.engine.net.driver.VirtualPath.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/** Streams fill a path without flooding it. The rates are in virtual time, which needs a loopback that delivers a datagram as it is sent. */
@Tag("full")
@EnabledOnOs(OS.LINUX)
final class InboundStreamTest {
    @TempDir
    private Path directory;

    private Result run(final Link link, final int streamCount, final int durationMs) throws IOException {
        try (VirtualPath path = new VirtualPath(directory)) {
            for (int i = 0; i < streamCount; i++) {
                path.addStream(2 << 20, 1_216);
                path.run(link, 1_000);
            }
            final Result result = path.run(link, durationMs);
            assertTrue(result.overhead() < 1.15, result::toString);
            return result;
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 16", "0.01, 4"})
    void shouldKeepALongPathBusy(final double loss, final double rateMin) throws IOException {
        assumeFalse(SocketBuffers.granted().isLimited(), "the socket buffers limit the window");
        final Result result = run(new Link(50, 400, 2 << 20, loss), 1, 2_000);
        assertTrue(result.rate() > rateMin, result::toString);
    }

    @ParameterizedTest
    @CsvSource({"64, 1", "64, 3", "4096, 3"})
    void shouldShareASlowLinkAndKeepItsQueueShort(final int queueKib, final int streamCount) throws IOException {
        final Result result = run(new Link(20, 20, queueKib << 10, 0), streamCount, 3_000);
        assertTrue(result.rate() > 2, result::toString);
        assertTrue(result.slowestRate() > result.rate() / streamCount / 4, result::toString);
        assertTrue(result.overflow() < 0.03, result::toString);
        assertTrue(result.meanQueueMs() < 50, result::toString);
    }

    @ParameterizedTest
    @CsvSource({"100, 2048, 4", "20, 16, 1"})
    void shouldTellReorderingFromLoss(final int megabits, final int queueKib, final double rateMin) throws IOException {
        assumeFalse(SocketBuffers.granted().isLimited(), "the socket buffers limit the window");
        try (VirtualPath path = new VirtualPath(directory)) {
            final Link link = new Link(20, megabits, queueKib << 10, 0);
            path.addStream(2 << 20, 1_216);
            path.reorder(0.2);
            path.run(link, 1_000);
            final Result result = path.run(link, 1_000);
            assertTrue(result.rate() > rateMin, result::toString);
            assertTrue(result.overflow() < 0.1, result::toString);
        }
    }

    @ParameterizedTest
    @CsvSource({"50, 1, 3000", "1, 50, 200"})
    void shouldRecoverFromCongestionOrALongerRoute(final int roundTripMs, final int megabits, final int durationMs) throws IOException {
        try (VirtualPath path = new VirtualPath(directory)) {
            path.addStream(2 << 20, 1_216);
            path.run(new Link(roundTripMs, megabits, 32 << 10, 0), durationMs);
            final Result result = path.run(new Link(50, 400, 2 << 20, 0.01), 2_000);
            assertTrue(2 * result.rate() > 1.5, "the longest entry must arrive within two seconds: " + result);
        }
    }
}
