package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StableLeader;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A nondeterministic machine on three processes. Prints how long each report took. */
@Tag("full")
@Timeout(300)
final class DivergenceProcessTest {
    private static final byte[] STORE_ZERO = {0};
    private static final byte[] STORE_ZONE = {1};
    private static final byte[] STORE_PID = {2};

    private final List<CairnProcess> processes = new ArrayList<>();
    @TempDir
    private Path scratch;

    /** Stores a value that the command selects from the environment of its process. */
    public static final class Careless implements StateMachine {
        private BTree table;

        @Override
        public void open(final StateMachineContext context) {
            table = context.tables().table("$values") == null ? context.tables().create("$values") : context.tables().table("$values");
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return length == 1 ? ApplyStatus.OK : ApplyStatus.MALFORMED;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            final String[] values = {"0", System.getenv("TZ"), Long.toString(ProcessHandle.current().pid())};
            final UnsafeBuffer value = new UnsafeBuffer(values[entry.buffer().getByte(entry.offset())].getBytes(StandardCharsets.UTF_8));
            table.put(entry.buffer(), entry.offset(), 1, value, 0, value.capacity());
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.appendLong(table.size());
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }

    @AfterEach
    void stop() {
        processes.forEach(CairnProcess::close);
    }

    @Test
    void shouldStopTheOddMemberAndOnlyReportWhenTheOthersDifferToo() throws IOException, InterruptedException {
        final String cluster = start("UTC", "UTC", "Europe/Rome");
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(cluster).timeout(Duration.ofSeconds(60)));
            MachineClient machine = client.machineClient()) {
            machine.command(STORE_ZERO);
            assertEquals(0, CliRun.of("cluster", "digest", "--cluster", cluster).code);

            machine.command(STORE_ZONE);
            final long stoppedMs = awaitInLog(2, "this member has diverged");
            assertEquals(1, processes.get(2).await());
            awaitInLog(0, "member 2 has diverged");

            machine.command(STORE_PID);
            final long reportedMs = awaitInLog(0, "no majority agrees");
            machine.command(STORE_ZERO);
            assertTrue(CliRun.of("cluster", "status", "--cluster", cluster).out.contains("has diverged"));
            assertEquals(1, CliRun.of("cluster", "digest", "--cluster", cluster, "--timeout", "5s").code);
            System.out.println("a minority stopped after " + stoppedMs + " ms; without a majority it was reported after " + reportedMs + " ms");
        }
    }

    /** @return milliseconds waited. */
    private long awaitInLog(final int id, final String text) {
        final long startNs = System.nanoTime();
        Members.await(() -> {
            try {
                return processes.get(id).errors().contains(text);
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        });
        return (System.nanoTime() - startNs) / 1_000_000;
    }

    private String start(final String... zones) throws IOException {
        final int port = Members.freePorts(10 * zones.length);
        final List<String> endpoints = IntStream.range(0, zones.length).mapToObj(id -> "127.0.0.1:" + (port + 10 * id)).toList();
        final String list = IntStream.range(0, zones.length).mapToObj(id -> id + "=" + endpoints.get(id)).collect(Collectors.joining(","));
        for (int id = 0; id < zones.length; id++) {
            processes.add(CairnProcess.start(scratch, Map.of("TZ", zones[id]), StableLeader.withArguments("node", "--id", Integer.toString(id),
                "--members", list, "--data-dir", scratch.resolve("member-" + id).toString(), "--profile", "small", "--bootstrap",
                "--machine", Careless.class.getName())));
        }
        for (final CairnProcess process : processes) {
            assertNotNull(process.readLine(), process.errors());
        }
        return String.join(",", endpoints);
    }
}
