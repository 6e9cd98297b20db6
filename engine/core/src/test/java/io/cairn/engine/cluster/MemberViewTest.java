package io.cairn.engine.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.fsm.ReadView;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static io.cairn.engine.fixture.StreamMirror.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Read views of a cluster's members. */
@Timeout(180)
final class MemberViewTest {
    private static final byte[] KEY = bytes("key");

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;

    @Test
    void shouldDriveAnInvokerUntilItHasReplayedItsLog() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 1, 1)) {
            cluster.launch(0);
            cluster.awaitSettled();
            cluster.put(10);
            final long acknowledged = cluster.member(0).appliedIndex();
            cluster.kill(0, dir.resolve("image"));
            try (ReadView view = cluster.launch(0).readView()) {
                assertTrue(view.index() >= acknowledged);
            }
        }
    }

    @Test
    @Tag("full")
    void shouldIncludeWritesThatAMemberHasMissedOrFailWithoutAQuorum() {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            members.leader();
            members.awaitEqualStates();
            members.stop(2);
            final long index;
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                index = store.put(KEY, KEY);
            }
            members.launch(2);
            final StorageEngine member = members.engine(2);
            try (ReadView view = member.readView()) {
                assertTrue(view.index() >= index);
            }
            members.stop(0);
            members.stop(1);
            assertTrue(assertThrows(EngineException.class, member::readView).getMessage().contains("staleReadView()"));
            try (ReadView view = member.staleReadView()) {
                assertTrue(view.index() >= index);
                assertEquals(view.index(), member.digest(false).index());
            }
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseAThreadOfTheEngineInsteadOfWaitingForIt() {
        try (Members members = new Members()) {
            members.cluster(cluster -> cluster.adminHandler((buffer, offset, length, answer) -> {
                try {
                    members.engine(0).readView().close();
                    answer.complete(bytes("opened"));
                } catch (final EngineException ex) {
                    answer.complete(bytes(ex.getMessage()));
                }
            })).launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context())) {
                assertTrue(text(client.admin(members.endpoint(0), KEY)).endsWith("open it on another thread"));
            }
        }
    }
}
