package io.cairn.engine.cli.cluster;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StableLeader;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A member falls silent while it works on a command's request. */
@Tag("full")
@Timeout(180)
final class SilentMemberTest {
    @TempDir
    Path dir;

    private final Members members = new Members();
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();

    /** Holds up its member's first digest or snapshot until the pause ends. */
    private final class SlowMachine implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long timeMs, final Reply reply) {
        }

        @Override
        public MachineSnapshot snapshot() {
            begun.complete(null);
            resumed.join();
            return MachineSnapshot.IN_TABLES;
        }
    }

    @BeforeEach
    void start() {
        members.engine(engine -> StableLeader.configure(engine).stateMachine("slow", SlowMachine::new).set("threading.mode", "dedicated"))
            .cluster(cluster -> cluster.bootstrap(true)).launch(dir, false, 1);
        members.leader();
    }

    @AfterEach
    void close() {
        resumed.complete(null);
        members.close();
    }

    /** Each pause is longer than the command would wait without {@code --timeout}. */
    @ParameterizedTest
    @CsvSource({"digest, 5, member=0 index=", "snapshot, 12, OK member=0 index="})
    void shouldWaitForAPausedMemberUntilTheTimeout(final String command, final long pauseSeconds, final String output) {
        final CompletableFuture<CliRun> running = runUntilSilent("cluster", command, "--cluster", members.endpoint(0), "--timeout", "120s");
        resumed.completeOnTimeout(null, pauseSeconds, TimeUnit.SECONDS);

        final CliRun run = running.join();

        assertEquals(0, run.code, run.err);
        assertTrue(run.out.startsWith(output), run.out);
    }

    @Test
    void shouldNameAMemberThatIsDownWhenTheOthersHaveTakenTheirSnapshots() {
        try (Members three = new Members()) {
            three.launch(dir.resolve("three"), false, 3);
            three.leader();
            three.awaitEqualStates();
            three.stop(2);

            final CliRun run = CliRun.withInput("", "cluster", "snapshot", "--cluster", three.endpoint(0));

            assertEquals(1, run.code);
            assertTrue(run.out.contains("OK member=0 ") && run.out.contains("OK member=1 "), run.out);
            assertTrue(run.err.startsWith("cairn: no snapshot of member 2 at " + three.endpoint(2) + ": "), run.err);
        }
    }

    @Test
    void shouldNotSpendTheDefaultTimeoutOnAMemberThatStaysSilent() {
        // The default is 60 seconds.
        final CliRun run = runUntilSilent("cluster", "snapshot", "--cluster", members.endpoint(0)).orTimeout(45, TimeUnit.SECONDS).join();

        assertEquals(1, run.code);
        assertTrue(run.err.startsWith("cairn: no snapshot of " + members.endpoint(0)) && run.err.contains("has fallen silent"), run.err);
    }

    /** Starts the command, and stops the thread that serves the member's network once the member works on the request. */
    private CompletableFuture<CliRun> runUntilSilent(final String... arguments) {
        final CompletableFuture<CliRun> running = CompletableFuture.supplyAsync(() -> CliRun.of(arguments), task -> new Thread(task).start());
        CompletableFuture.anyOf(begun, running).join();
        // A digest begins at its mark, before the command asks for the result. An unsent request would outlast the pause anyway.
        new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
        EngineAccess.control(members.engine(0)).submit(resumed::join);
        return running;
    }
}
