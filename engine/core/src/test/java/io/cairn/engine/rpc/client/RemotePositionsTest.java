package io.cairn.engine.rpc.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.fixture.EchoMachine;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.KeyFilter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Positions where a reply does not tell the term. */
@Timeout(180)
final class RemotePositionsTest {
    private static final ChangesReply WITHOUT_TERMS = ChangesReply.empty(ChangesReply.OK, 20, "");

    private final Watches watches = new Watches(null, 0, Watches.BUFFER_BYTES_MAX);
    private final ChangeFeed feed = new ChangeFeed(watches, 10, new KeyFilter(0, new byte[0]));

    @Test
    void shouldNotResumeOnAMemberThatCannotCheckTheTerm() {
        feed.member = new MemberWatches(null, watches, "blank");
        feed.requireTerm(3);
        assertEquals(WatchRefusals.Cause.BUSY, feed.objectionTo(WITHOUT_TERMS).cause());
        assertEquals(WatchRefusals.Cause.COMPACTED, feed.objectionTo(WITHOUT_TERMS.withTerms(new LogTerms(0, 10, 4))).cause());
        assertNull(feed.objectionTo(WITHOUT_TERMS.withTerms(new LogTerms(3, 10, 4))));
    }

    @Test
    @Tag("full")
    void shouldRepeatAQueryThatAnElectionFollows(@TempDir(factory = MemoryDirectory.class) final Path dir) throws ReflectiveOperationException {
        try (Members members = new Members().engine(context -> context.stateMachine("echo", EchoMachine::new))) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); MachineClient machine = client.machineClient()) {
                final Field agent = CairnClient.class.getDeclaredField("agent");
                agent.setAccessible(true);
                final AtomicInteger queries = new AtomicInteger();
                final StreamPosition position = new RemotePositions((RemoteAgent)agent.get(client), () -> { }, TimeUnit.MINUTES.toNanos(2)).of(ns -> {
                    final MachineClient.Answer answer = machine.query(new byte[1]);
                    if (queries.incrementAndGet() == 1) {
                        members.restart(0);
                    }
                    return answer;
                }).position();
                assertTrue(queries.get() > 1);
                machine.command(EchoMachine.command("a", 1, 8));
                assertEquals(List.of("a1"), EchoMachine.take(client.subscribeEvents(position, new byte[0]), 1));
            }
        }
    }
}
