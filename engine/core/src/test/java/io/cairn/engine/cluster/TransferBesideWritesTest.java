package io.cairn.engine.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StableLeader;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A leader reads a write and a request for a transfer in one duty cycle. The target must get that write before it campaigns. */
@Tag("full")
@Timeout(120)
final class TransferBesideWritesTest {
    private static final UnsafeBuffer KEY = new UnsafeBuffer(new byte[1]);

    private static void whileHeld(final StorageEngine member, final Runnable action) {
        final CompletableFuture<Void> held = new CompletableFuture<>();
        final CompletableFuture<Void> done = new CompletableFuture<>();
        EngineAccess.control(member).submit(() -> {
            held.complete(null);
            done.join();
        });
        held.join();
        try {
            action.run();
        } finally {
            done.complete(null);
        }
    }

    private static void transferBesideAWrite(final Members members, final CairnClient client) {
        final int leader = members.leader();
        final int target = (leader + 1) % 3;
        final long term = members.status(leader).term();
        try (AsyncKeyValue writer = members.engine(leader).newClient()) {
            final var reply = client.administer(members.target(leader), AdminRequest.transfer(target), Duration.ofMinutes(1));
            // The client runs only while the leader is held, so whichever step sends the request comes with a write.
            while (!reply.isDone()) {
                members.awaitEqualStates();
                whileHeld(members.engine(leader), () -> {
                    assertTrue(writer.put(KeyValueCommands.DEFAULT_TABLE, KEY, 0, 1, KEY, 0, 1) >= 0);
                    client.doWork();
                });
                Members.await(() -> writer.poll((id, status, index, body, offset, length) -> { }, 1) > 0);
            }
            assertEquals(AdminReply.OK, reply.join().code());
        }
        Members.await(() -> members.status(leader).term() > term && members.status(members.leader()).term() > term);
        assertEquals(term + 1, members.status(members.leader()).term());
        assertEquals(target, members.leader());
    }

    /** A target that lacks the write still wins some elections, if the third member has not got it either. */
    @Test
    void shouldHandOverInOneTermWhenAWriteArrivesWithTheRequest(@TempDir final Path dir) {
        try (Members members = new Members().engine(StableLeader::configure)) {
            members.launch(dir, true, 3);
            members.leader();
            try (CairnClient client = CairnClient.connect(members.context().invoker(true))) {
                for (int i = 0; i < 9; i++) {
                    transferBesideAWrite(members, client);
                }
            }
        }
    }
}
