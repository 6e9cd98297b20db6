package io.cairn.bench.peers.cluster;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The benchmark of the order book, on the example as it is in the manual. Says nothing about speed. */
@Tag("full")
@Timeout(600)
final class BookTest {
    private static final long MILLISECOND_NS = 1_000_000;

    @TempDir
    private static Path directory;
    private long nowMs = 1_000;

    @BeforeAll
    static void compileTheExample() {
        final String sources = "../docs/examples/order-book/src/main/java";
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-d", directory.toString(),
            "-cp", System.getProperty("java.class.path"), "-sourcepath", sources, sources + "/com/example/orders/OrderBook.java"));
    }

    @Test
    void shouldChargeAPauseToEveryEventAndTimerThatWasDueInIt() {
        final OrderFlow flow = new OrderFlow(() -> (nowMs + 12_345) * MILLISECOND_NS);
        System.setProperty(BookMachine.CLASS_PATH, directory.toString());
        try (OrderedState state = new OrderedState(new BookMachine())) {
            send(flow, state);
            flow.stage(OrderFlow.Stage.TRADING);
            flow.beginPhase(1_000);
            for (int i = 0; i < 900; i++, nowMs++) {
                expire(flow, state);
                send(flow, state);
            }
            assertTrue(flow.timerDelays.getTotalCount() > 100 && flow.timerDelays.getTotalCount() < 700, "some orders expire, and some trade");
            assertEquals(0, flow.timerDelays.getMaxValue());
            assertEquals(0, flow.eventDelays.getMaxValue());

            nowMs += 100;
            expire(flow, state);
            for (int i = 0; i < 100; i++) {
                send(flow, state);
            }
            assertEquals(1_000, flow.eventDelays.getTotalCount());
            assertEquals(50.0 * MILLISECOND_NS, flow.eventDelays.getValueAtPercentile(95), MILLISECOND_NS);
            assertEquals(95.0 * MILLISECOND_NS, flow.timerDelays.getMaxValue(), 6 * MILLISECOND_NS);

            assertTrue(flow.openCount() > 0);
            nowMs += 500;
            expire(flow, state);
            assertEquals(0, flow.openCount());
        } finally {
            System.clearProperty(BookMachine.CLASS_PATH);
        }
    }

    private void send(final OrderFlow flow, final OrderedState state) {
        final UnsafeBuffer command = new UnsafeBuffer(new byte[flow.length()]);
        flow.encode(command, 0);
        flow.onSent();
        state.apply(nowMs, command, 0, command.capacity());
        state.entry().events().forEach(flow);
    }

    private void expire(final OrderFlow flow, final OrderedState state) {
        boolean isDue = true;
        while (isDue) {
            isDue = state.tick(nowMs);
            state.entry().events().forEach(flow);
        }
    }

    @Tag("soak")
    @Test
    void shouldTimeOrdersEventsAndTimersOfBothProducts() throws IOException {
        final StringWriter text = new StringWriter();
        final Path json = directory.resolve("book.json");
        assertEquals(0, CommandLines.create().setOut(new PrintWriter(text)).setErr(new PrintWriter(text)).execute(
            "book", "--class-path", directory.toString(), "--snapshot-size", "100k", "--rate", "500", "--duration", "200ms", "--warmup", "10ms",
            "--runs", "1", "--json", json.toString()), text::toString);

        final List<Result> results = Document.fromJson(Json.read(Files.readString(json))).results();
        results.forEach(result -> assertTrue(result.extraFields().containsKey(PauseEffect.FIELD), result.label()));
        for (final String product : List.of("cairn", "aeron-cluster")) {
            assertTrue(text.toString().contains(product + ": without a snapshot, an order took the members "), text::toString);
            final Map<String, Long> counts = results.stream().filter(result -> product.equals(result.extraFields().get(Result.VARIANT)))
                .collect(Collectors.toMap(Result::operation, Result::count));
            for (final String suffix : List.of("", " with snapshot")) {
                assertEquals(counts.get("order" + suffix), counts.get("event" + suffix));
                assertTrue(counts.get("timer" + suffix) > 0);
            }
        }
    }
}
