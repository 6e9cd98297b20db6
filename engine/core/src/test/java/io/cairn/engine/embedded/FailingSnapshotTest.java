package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSink;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.agrona.LangUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(60)
final class FailingSnapshotTest {
    @TempDir
    Path dir;
    private volatile String failingStep = "";
    private volatile Throwable thrown;

    private final class Machine implements StateMachine, MachineSnapshot {
        private void at(final String step) {
            if (step.equals(failingStep)) {
                LangUtil.rethrowUnchecked(thrown);
            }
        }

        @Override
        public void open(final StateMachineContext context) {
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return 0;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        }

        @Override
        public MachineSnapshot snapshot() {
            at("snapshot");
            return this;
        }

        @Override
        public boolean inTables() {
            return false;
        }

        @Override
        public void writeTo(final SnapshotSink sink) {
            sink.begin("state");
            at("writeTo");
        }

        @Override
        public void close() {
            at("close");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot", "writeTo", "close"})
    void shouldFailOnlyTheSnapshotUnlessTheErrorIsFatal(final String step) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").stateMachine("failing", Machine::new);
        try (StorageEngine engine = StorageEngine.launch(context.failureHandler(failure -> { })); MachineClient client = engine.machineClient()) {
            for (final Throwable each : List.of(new IOException("checked"), new StackOverflowError(), new NoClassDefFoundError("Missing"))) {
                thrown = each;
                failingStep = step;
                client.command(new byte[1]);
                final Exception failure = assertThrows(ExecutionException.class, () -> engine.takeSnapshot().get());
                assertTrue(failure.getMessage().contains(each.toString()), failure.getMessage());
            }
            failingStep = "";
            assertTrue(client.command(new byte[1]).index() <= engine.takeSnapshot().join().index());

            thrown = new InternalError("fatal");
            failingStep = step;
            client.command(new byte[1]);
            engine.takeSnapshot();
            Members.await(() -> engine.failure() != null);
            failingStep = "";
        }
    }
}
