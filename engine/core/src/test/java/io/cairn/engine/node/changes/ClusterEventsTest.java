package io.cairn.engine.node.changes;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EventStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.EventGapException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.EchoMachine;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

import static io.cairn.engine.fixture.EchoMachine.command;
import static io.cairn.engine.fixture.EchoMachine.take;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** The events of a cluster. */
@Timeout(180)
@Tag("full")
final class ClusterEventsTest {
    private static final byte[] ALL = {};

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;

    @Test
    void shouldServeEventsAndCommandsToTheWatchesOfOneClient() {
        try (Members members = new Members().engine(context -> context.stateMachine("echo", EchoMachine::new))) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); MachineClient machine = client.machineClient()) {
                final EventStream first = client.subscribeEvents(1, "a".getBytes(UTF_8));
                final EventStream refused = client.subscribeEvents(1, "!".getBytes(UTF_8));
                final ChangeStream commands = client.subscribe(1);
                final List<Long> accepted = new ArrayList<>();
                final List<Long> watched = new ArrayList<>();
                for (int round = 0; round < 10; round++) {
                    accepted.add(machine.command(command("a", 1, 60_000)).index());
                    machine.command(command("!", 1, 8));
                    assertEquals(List.of("a" + (2 * round + 1)), take(first, 1));
                    assertEquals(List.of("!" + (2 * round + 2)), take(refused, 1));
                    if (round >= 5) {
                        Members.await(() -> commands.poll((index, term, timeMs, buffer, offset, length) -> watched.add(index), 9) >= 0 &&
                            watched.size() >= accepted.size());
                    }
                }
                assertEquals(accepted, watched);

                final ChangeStream byKey = client.subscribe(first.nextIndex(), KeyValueChanges.ALL_TABLES, "a".getBytes(UTF_8))
                    .requireHistory(client.historyId());
                assertThrows(EngineException.class, () -> byKey.poll(new KeyValueChanges(change -> fail()), 1, Duration.ofMinutes(1)));
                final long index = machine.command(command("other", 2, 60_000)).index();
                assertEquals(index, assertThrows(EventGapException.class, () -> take(first, 1)).index());
            }
        }
    }

    @Test
    void shouldReportAGapIfASingleNodeLosesDeliveredEntries() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 1, 2).set("durability", "os").machine("echo", EchoMachine::new)) {
            final StorageEngine before = cluster.launchAlone(0);
            final EventStream kept = before.subscribeEvents(1, ALL);
            final EventStream undone = before.subscribeEvents(1, ALL);
            cluster.command(command("a", 1, 8));
            take(kept, 1);
            cluster.copyDirectory(0, 1);
            for (int i = 0; i < 5; i++) {
                cluster.command(command("lost", 1, 8));
            }
            take(undone, 6);
            cluster.stop(0);

            final StorageEngine after = cluster.launchAlone(1);
            while (after.appliedIndex() <= undone.nextIndex()) {
                cluster.command(command("b", 1, 8));
                assertUndone(resume(after::subscribeEvents, undone));
            }
            assertEquals(List.of("b2"), take(resume(after::subscribeEvents, kept), 1));
        }
    }

    @Test
    void shouldReportAGapToOpenAndResumedWatchesIfAClusterLosesDeliveredEntries() throws IOException {
        final Path image = dir.resolve("image");
        try (Members members = new Members().engine(context -> context.stateMachine("echo", EchoMachine::new))) {
            members.launch(dir, false, 1);
            send(members, "a", 1);
            members.stop(0);
            HandDrivenCluster.copy(members.directory(0), image);
            members.launch(0);
            send(members, "lost", 20);
            try (CairnClient client = CairnClient.connect(members.context())) {
                final EventStream kept = client.subscribeEvents(1, ALL);
                final EventStream undone = client.subscribeEvents(1, ALL);
                take(kept, 1);
                take(undone, 21);
                assertTrue(kept.term() > 0 && kept.term() < undone.term());

                members.stop(0);
                IoUtil.delete(members.directory(0).toFile(), false);
                Files.move(image, members.directory(0));
                members.launch(0);
                // A power loss would have kept the term, which the image lacks.
                while (members.status(members.leader()).term() <= undone.term()) {
                    members.restart(0);
                }
                assertUndone(undone);
                send(members, "b", 50);
                assertUndone(resume(client::subscribeEvents, undone));
                assertEquals(List.of("b2"), take(resume(client::subscribeEvents, kept), 1));
            }
        }
    }

    private static void send(final Members members, final String key, final int count) {
        try (MachineClient machine = members.engine(members.leader()).machineClient()) {
            for (int i = 0; i < count; i++) {
                machine.command(command(key, 1, 8));
            }
        }
    }

    private static EventStream resume(final BiFunction<Long, byte[], EventStream> subscribe, final EventStream old) {
        return subscribe.apply(old.nextIndex(), ALL).requireTerm(old.term()).requireHistory(old.historyId());
    }

    private static void assertUndone(final EventStream stream) {
        assertTrue(assertThrows(EventGapException.class, () -> take(stream, 1)).getMessage().contains("has undone"));
    }

    @Test
    void shouldStopAMemberThatDiffersOnlyInAnEvent() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            for (final int id : List.of(0, 1, 2)) {
                cluster.machine("echo", () -> new EchoMachine(id / 2)).launch(id);
            }
            cluster.lead(0);
            cluster.command(command("a", 1, 8));
            cluster.driveFor(5_000);
            cluster.command(command("a", 1, 12));
            assertThrows(EngineException.class, () -> cluster.driveFor(5_000));
            assertTrue(cluster.member(2).failure().getMessage().startsWith("this member has diverged"));
            cluster.stop(2);
        }
    }

    @Test
    void shouldKeepEventsThroughACrashButRefuseOldPositionsAfterARestore() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 1, 1).machine("echo", EchoMachine::new)) {
            cluster.launch(0);
            cluster.command(command("a", 1, 8));
            cluster.takeSnapshot(0);
            cluster.command(command("b", 1, 8));
            cluster.kill(0, dir.resolve("image"));
            cluster.launch(0);
            cluster.command(command("c", 1, 8));
            assertEquals(List.of("a1", "b2", "c3"), take(cluster.member(0).subscribeEvents(1, ALL), 3));

            final long historyId = cluster.member(0).historyId();
            final long nextIndex = cluster.takeSnapshot(0).index() + 1;
            cluster.stop(0);
            new Backup(dir.resolve("backup")).allowStale(true).take(cluster.directory(0));
            IoUtil.delete(cluster.directory(0).toFile(), false);
            cluster.restore(dir.resolve("backup"), 0);
            cluster.recover(0);
            final StorageEngine restored = cluster.launch(0);
            cluster.command(command("d", 1, 8));
            assertThrows(HistoryChangedException.class, () -> take(restored.subscribeEvents(nextIndex, ALL).requireHistory(historyId), 1));
            final EventGapException gap = assertThrows(EventGapException.class, () -> take(restored.subscribeEvents(1, ALL), 1));
            assertTrue(gap.getMessage().contains("log.trailing.bytes"), gap.getMessage());
            assertEquals(List.of("d4"), take(restored.subscribeEvents(nextIndex, ALL).requireHistory(restored.historyId()), 1));
        }
    }
}
