package io.cairn.engine.status;

import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.status.layout.HistogramRegion;
import io.cairn.telemetry.LatencyHistogram;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class PrometheusEndpointTest {
    private final EngineCounters counters = EngineCounters.inMemory(16 * 1024, 3, () -> 0L);
    private final HttpClient client = HttpClient.newHttpClient();

    @AfterEach
    void closeCounters() {
        counters.close();
    }

    private HttpResponse<String> ask(final int port, final String method, final String path) throws IOException, InterruptedException {
        final HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.noBody()).build();
        return client.send(request, HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void shouldGiveTheClusterIdAsALabel() {
        final String text = PrometheusText.format(List.of(new CounterSample(EngineCounter.CLUSTER_INFO, null, 3, 0x7e81ba0336145bf7L)), List.of());
        assertTrue(text.endsWith("\ncairn_cluster_info{node=\"3\",cluster_id=\"7e81ba0336145bf7\"} 1\n"), text);
    }

    @Test
    void shouldServeEveryCounterInTheTextFormat() throws IOException, InterruptedException {
        counters.counter(EngineCounter.APPLIED_INDEX).setRelease(42);
        counters.counter(EngineCounter.FORCES).setRelease(8);
        counters.counter(EngineCounter.FORCE_TIME).setRelease(1_500_000_000L);
        counters.dutyCycleMax(AgentKind.SYNCER).setRelease(2_000_000L);
        final LatencyHistogram fsyncs = new LatencyHistogram();
        fsyncs.record(1_000_000, 2);
        fsyncs.record(1_500_000, 4);
        fsyncs.record(20_000_000_000L, 1);
        HistogramRegion.of(counters.reader()).write(EngineHistogram.FSYNC.ordinal(), fsyncs);
        final HttpResponse<String> response;
        try (PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0)) {
            response = ask(endpoint.port(), "GET", "/metrics");
        }
        assertEquals(200, response.statusCode());
        assertEquals("text/plain; version=0.0.4; charset=utf-8", response.headers().firstValue("Content-Type").orElseThrow());
        final String text = response.body();
        assertTrue(text.contains("# HELP cairn_applied_index Highest index applied to the state.\n# TYPE cairn_applied_index gauge\n" +
            "cairn_applied_index{node=\"3\"} 42\n"), text);
        assertTrue(text.contains("# TYPE cairn_forces_total counter\ncairn_forces_total{node=\"3\"} 8\n"), text);
        assertTrue(text.contains("\ncairn_force_time_seconds_total{node=\"3\"} 1.5\n"), text);
        assertTrue(text.contains("\ncairn_duty_cycle_max_seconds{node=\"3\",agent=\"syncer\"} 0.002\n"), text);
        assertTrue(text.contains("\ncairn_log_disk_bytes{node=\"3\"} 0\n"), text);
        final String fsync = text.replace("cairn_fsync_duration_seconds", "fsync");
        assertTrue(fsync.contains("# TYPE fsync histogram\nfsync_bucket{node=\"3\",le=\"0.000001\"} 0\n"), text);
        assertTrue(fsync.contains("""
            fsync_bucket{node="3",le="0.0005"} 0
            fsync_bucket{node="3",le="0.001"} 2
            fsync_bucket{node="3",le="0.0025"} 6
            """), text);
        assertTrue(fsync.contains("""
            fsync_bucket{node="3",le="10"} 6
            fsync_bucket{node="3",le="+Inf"} 7
            fsync_sum{node="3"} 20.008
            fsync_count{node="3"} 7
            """), text);
        judgeFormat(text);
    }

    /** Every line is HELP, TYPE or a sample; a family is announced once, HELP before TYPE before its samples; no sample comes twice. */
    private static void judgeFormat(final String text) {
        assertTrue(text.endsWith("\n"));
        final Set<String> families = new HashSet<>();
        final Set<String> samples = new HashSet<>();
        String family = null;
        boolean typed = false;
        for (final String line : text.split("\n")) {
            if (line.startsWith("# HELP ")) {
                family = line.split(" ", 4)[2];
                typed = false;
                assertTrue(families.add(family), line);
            } else if (line.startsWith("# TYPE ")) {
                assertTrue(line.matches("# TYPE " + family + " (counter|gauge|histogram)"), line);
                typed = true;
            } else {
                assertTrue(typed && line.matches(
                    family + "(_bucket|_sum|_count)?\\{node=\"\\d+\"(,agent=\"[a-z]+\"|,le=\"([0-9.]+|\\+Inf)\")?} -?[0-9.E-]+"), line);
                assertTrue(samples.add(line.substring(0, line.indexOf('}'))), line);
            }
        }
        assertEquals(EngineCounter.values().length + EngineHistogram.values().length, families.size());
    }

    @Test
    void shouldAnswerOnlyGetAndHeadOfMetrics() throws IOException, InterruptedException {
        try (PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0)) {
            assertEquals(404, ask(endpoint.port(), "GET", "/").statusCode());
            assertEquals(404, ask(endpoint.port(), "GET", "/metricsx").statusCode());
            assertEquals(405, ask(endpoint.port(), "POST", "/metrics").statusCode());
            assertEquals("", ask(endpoint.port(), "HEAD", "/metrics").body());
        }
    }

    @Test
    void shouldSayWhetherTheNodeLivesAndWhetherItHasALeader() throws IOException, InterruptedException {
        try (PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0)) {
            assertEquals(200, ask(endpoint.port(), "GET", "/health").statusCode(), "starting");
            assertEquals(503, ask(endpoint.port(), "GET", "/ready").statusCode());
            counters.counter(EngineCounter.NODE_STATE).setRelease(EngineCounter.STATE_RUNNING);
            counters.counter(EngineCounter.LEADER).setRelease(-1);
            final HttpResponse<String> alone = ask(endpoint.port(), "GET", "/ready");
            assertEquals(503, alone.statusCode());
            assertEquals("this member knows no leader\n", alone.body());
            counters.counter(EngineCounter.LEADER).setRelease(2);
            assertEquals(200, ask(endpoint.port(), "GET", "/ready").statusCode());
            counters.counter(EngineCounter.MEMBER_CONDITION).setRelease(MemberCondition.LOG_STALLED.ordinal());
            final HttpResponse<String> stalled = ask(endpoint.port(), "GET", "/ready");
            assertEquals(503, stalled.statusCode());
            assertEquals(MemberCondition.LOG_STALLED.text() + "\n", stalled.body());
            assertEquals(200, ask(endpoint.port(), "GET", "/health").statusCode());
            counters.counter(EngineCounter.NODE_STATE).setRelease(EngineCounter.STATE_FAILED);
            assertEquals(503, ask(endpoint.port(), "GET", "/health").statusCode());
            assertEquals(503, ask(endpoint.port(), "GET", "/ready").statusCode());
        }
    }

    @Test
    void shouldAnswerWhileOthersSayHalfARequestOrNothing() throws IOException, InterruptedException {
        final List<Socket> silent = new ArrayList<>();
        try (PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0)) {
            for (int i = 0; i < 2 * PrometheusEndpoint.CONNECTIONS_MAX; i++) {
                final Socket socket = new Socket("127.0.0.1", endpoint.port());
                silent.add(socket);
                socket.getOutputStream().write((i % 2 == 0 ? "GET /met" : "").getBytes(StandardCharsets.US_ASCII));
            }
            assertEquals(200, ask(endpoint.port(), "GET", "/metrics").statusCode());
            silent.get(0).setSoTimeout(60_000);
            assertTrue(isAtAnEnd(silent.get(0)), "the first of too many is let go");
        } finally {
            for (final Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    @Tag("full")
    void shouldDropWhoeverTakesTooLong() throws IOException {
        try (PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0, 1_000_000);
            Socket silent = new Socket("127.0.0.1", endpoint.port())) {
            silent.setSoTimeout(60_000);
            assertTrue(isAtAnEnd(silent));
        }
    }

    private static boolean isAtAnEnd(final Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() < 0;
        } catch (final SocketException ex) {
            // Reset, since what it had sent was not read.
            return true;
        }
    }

    @Test
    void shouldAnswerARequestInPiecesAndRefuseNonsense() throws IOException {
        try (PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0)) {
            assertTrue(say(endpoint.port(), "GET /metrics HTTP/1.0\r", "\n\r", "\n").startsWith("HTTP/1.1 200 OK\r\n"));
            assertTrue(say(endpoint.port(), "GET /metrics?a=b HTTP/1.1\nHost: x\n\n").startsWith("HTTP/1.1 200 OK\r\n"));
            assertTrue(say(endpoint.port(), "hello\r\n\r\n").startsWith("HTTP/1.1 400 "));
            assertTrue(say(endpoint.port(), "GET /" + "x".repeat(20_000)).startsWith("HTTP/1.1 431 "));
        }
    }

    private static String say(final int port, final String... pieces) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(60_000);
            socket.setTcpNoDelay(true);
            for (final String piece : pieces) {
                socket.getOutputStream().write(piece.getBytes(StandardCharsets.US_ASCII));
            }
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void shouldStopListeningWhenClosed() {
        final PrometheusEndpoint endpoint = PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", 0);
        final int port = endpoint.port();
        endpoint.close();
        assertThrows(IOException.class, () -> ask(port, "GET", "/metrics"));
    }

    @Test
    void shouldSayWhatToDoWhenThePortIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            final int port = taken.getLocalPort();
            final String message = assertThrows(
                StatusException.class, () -> PrometheusEndpoint.launch(counters.reader(), "127.0.0.1", port)).getMessage();
            assertTrue(message.startsWith("prometheus.port=" + port + ": cannot listen on 127.0.0.1:" + port), message);
            assertTrue(message.endsWith("; use another port, or 0 to turn the endpoint off"), message);
        }
    }
}
