package io.cairn.engine.security;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.status.EngineCounter;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Clusters over UDP whose members authenticate each other. They elect, replicate and transfer snapshots, rotate their secret under load, and upgrade
 * from a release without authentication while keeping a majority.
 */
@Timeout(400)
@Tag("full")
final class MembersProofTest {
    private static final int MEMBERS = 3;
    private static final String FIRST = "the first secret of this cluster";
    private static final String SECOND = "the second secret of this cluster";

    @TempDir
    Path dir;

    private final Members members = new Members();
    private final String[] secrets = new String[MEMBERS];
    private final String[] accepted = new String[MEMBERS];
    private final String[] proofs = new String[MEMBERS];
    private volatile String secretOfClients = FIRST;

    @AfterEach
    void close() {
        members.close();
    }

    private static SharedSecret secret(final String text) {
        return new SharedSecret(text.getBytes(UTF_8));
    }

    private void launch(final String proof) {
        for (int id = 0; id < MEMBERS; id++) {
            secrets[id] = FIRST;
            accepted[id] = "";
            proofs[id] = proof;
        }
        final int[] launching = {0};
        members
            .cluster(cluster -> {
                launching[0] = EngineInternals.memberId(cluster);
                cluster.authenticator(secret(secrets[EngineInternals.memberId(cluster)]));
            })
            .engine(engine -> engine
                .set("cluster.members.proof", proofs[launching[0]])
                .set("cluster.secrets.accepted", accepted[launching[0]])
                .set("log.trailing.entries", "0")
                .set("snapshot.incremental", "false")
                .set("wal.record.max", "64k")
                .set("wal.segment.size", "1m"))
            .launch(dir.resolve("members"), false, MEMBERS);
    }

    private CairnClient connect() {
        return CairnClient.connect(members.context().authenticator(secret(secretOfClients)).timeout(Duration.ofSeconds(60)));
    }

    private void put(final String key, final int count) {
        try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
            for (int i = 0; i < count; i++) {
                store.put((key + i).getBytes(UTF_8), new byte[1_000]);
            }
        }
    }

    @Test
    void shouldElectReplicateAndSendASnapshotToAMemberThatLacksTheLog() throws Exception {
        launch("auto");
        for (int round = 0; round < 4; round++) {
            put("round-" + round + "-", 500);
            members.awaitEqualStates();
            for (int id = 0; id < MEMBERS; id++) {
                assertTrue(members.engine(id).takeSnapshot().get(60, TimeUnit.SECONDS).index() > 0);
            }
        }
        Members.await(() -> members.engine(members.leader()).firstIndex() > 1);
        final int away = (members.leader() + 1) % MEMBERS;
        members.stop(away);
        IoUtil.delete(members.directory(away).toFile(), false);
        members.launch(away);
        Members.await(() -> members.counter(away, EngineCounter.SNAPSHOTS_INSTALLED) > 0);
        members.awaitEqualStates();
        // Until the promotion is complete the old configuration counts too, and its two voters have no majority without the leader.
        Members.await(() -> IntStream.range(0, MEMBERS).allMatch(id -> {
            final Membership membership = members.status(id).configuration().membership();
            return !membership.isJoint() && membership.isVoter(away) && membership.incarnation(away) == members.status(away).incarnation();
        }));
        final int last = members.leader();
        members.stop(last);
        try {
            put("behind-", 10);
        } catch (final EngineException | KeyValueException ex) {
            throw new AssertionError(IntStream.range(0, MEMBERS).filter(id -> id != last)
                .mapToObj(id -> members.status(id).toString()).collect(Collectors.joining("\n")), ex);
        }
    }

    @Test
    void shouldRequireProofsInAClusterThatBeginsWithABackup() throws Exception {
        launch("auto");
        put("key-", 1);
        final int id = members.leader();
        members.engine(id).backup(dir.resolve("backup")).get(60, TimeUnit.SECONDS);
        members.close();
        IoUtil.delete(members.directory(id).toFile(), false);
        final Supplier<EngineContext> context = () -> new EngineContext().dataDirectory(members.directory(id))
            .profile("small").set("wal.record.max", "64k").set("wal.segment.size", "1m");
        new Backup(dir.resolve("backup")).restore(context.get(), null);
        ClusterRecovery.examine(context.get(), id).accept();
        members.launch(id);
        assertEquals(List.of(), members.engine(id).warnings());
        assertTrue(Files.exists(members.directory(id).resolve("proof")));
    }

    @Test
    void shouldRefuseToRequireProofsWithoutASecret() {
        final EngineException refused = assertThrows(EngineException.class, () -> new Members()
            .engine(engine -> engine.set("cluster.members.proof", "require")).launch(dir, false, 1));
        assertTrue(refused.getMessage().contains("member 0 has no secret to authenticate with"), refused.getMessage());
        assertFalse(Files.exists(dir.resolve("member-0")), "a file was touched");
    }

    @Test
    void shouldRefuseToListenToOtherMachinesIfOnlyClientsAreAuthenticated() {
        final Authenticator own = (Authenticator)Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Authenticator.class}, (proxy, method, arguments) -> method.invoke(secret(FIRST), arguments));
        final ClusterContext cluster = new ClusterContext().memberId(0).member(0, "0.0.0.0:21000").authenticator(own);

        final EngineException refused = assertThrows(EngineException.class, () ->
            StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("open")).profile("small").cluster(cluster)));

        assertTrue(refused.getMessage().contains("its Authenticator checks only clients"), refused.getMessage());
    }

    /** Writes one key after the other, for as long as it lives, and each until it is acknowledged. */
    private final class Writer extends Thread {
        private volatile boolean isOver;
        private volatile int acknowledged;
        private volatile Throwable surprise;

        @Override
        public void run() {
            while (!isOver) {
                try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
                    final String before = secretOfClients;
                    while (!isOver && before.equals(secretOfClients)) {
                        store.put(key(acknowledged), key(acknowledged));
                        acknowledged++;
                    }
                } catch (final EngineException | KeyValueException ex) {
                    // A leader went away in the middle; the same key is written again.
                    surprise = ex;
                }
            }
        }

        private static byte[] key(final int number) {
            return ("written-" + number).getBytes(UTF_8);
        }

        private void awaitMore() {
            final int before = acknowledged;
            Members.await(() -> acknowledged > before + 20);
        }

        private void finish() throws InterruptedException {
            isOver = true;
            join();
            try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
                for (int i = 0; i < acknowledged; i++) {
                    assertArrayEquals(key(i), store.get(key(i)), "write " + i + " was acknowledged and is lost; seen: " + surprise);
                }
            }
        }
    }

    /** One after the other, and on only when everybody has what was written meanwhile. */
    private void restartAll(final Writer writer) {
        for (int id = 0; id < MEMBERS; id++) {
            members.restart(id);
            final long index = members.engine(members.leader()).committedIndex();
            final int restarted = id;
            Members.await(() -> members.engine(restarted).appliedIndex() >= index);
            writer.awaitMore();
        }
    }

    @Tag("soak")
    @Test
    void shouldExchangeItsSecretUnderLoadWithoutLosingAWrite() throws IOException, InterruptedException {
        final Path first = Files.writeString(dir.resolve("first"), FIRST + "\n");
        final Path second = Files.writeString(dir.resolve("second"), SECOND + "\n");
        launch("auto");
        final Writer writer = new Writer();
        writer.start();
        writer.awaitMore();
        Arrays.fill(accepted, second.toString());
        restartAll(writer);
        Arrays.fill(accepted, first.toString());
        Arrays.fill(secrets, SECOND);
        restartAll(writer);
        secretOfClients = SECOND;
        writer.awaitMore();
        Arrays.fill(accepted, "");
        restartAll(writer);
        writer.finish();
        secretOfClients = FIRST;
        assertThrows(EngineException.class, () -> connect().close());
        members.awaitEqualStates();
    }

    /** With {@code off} the bytes are those of a member without a secret; its directory has no mark. */
    @Test
    void shouldRequireProofsOnceEveryMemberGivesThem() throws InterruptedException {
        launch("off");
        final Writer writer = new Writer();
        writer.start();
        writer.awaitMore();
        Arrays.fill(proofs, "auto");
        restartAll(writer);
        Members.await(() -> IntStream.range(0, MEMBERS).allMatch(id -> Files.exists(members.directory(id).resolve("proof"))));
        // One that proves nothing is not heard any more, and whoever asks is told why.
        final int alone = (members.leader() + 1) % MEMBERS;
        proofs[alone] = "off";
        members.restart(alone);
        final int leader = members.leader();
        Members.await(() -> members.status(leader).notice().contains("members " + alone + " do not authenticate"));
        writer.awaitMore();
        proofs[alone] = "auto";
        members.restart(alone);
        // It is remembered.
        assertEquals(List.of(), members.engine(alone).warnings());
        writer.awaitMore();
        writer.finish();
        members.awaitEqualStates();
    }
}
