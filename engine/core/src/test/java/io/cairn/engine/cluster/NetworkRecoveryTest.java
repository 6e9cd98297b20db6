package io.cairn.engine.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.rpc.client.LinkKind;
import io.cairn.engine.rpc.client.RemoteAgent;
import org.agrona.IoUtil;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Members and clients recover when their media driver stops or loses its files, or when the thread that runs it is interrupted. Over UDP on the
 * loopback.
 */
@Timeout(240)
@Tag("full")
final class NetworkRecoveryTest {
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final long SESSION_NS = TimeUnit.HOURS.toNanos(1);

    @TempDir
    Path dir;

    private final Members members = new Members();
    private int clientDrivers;

    @AfterEach
    void close() {
        members.close();
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    private CairnClient connect() {
        return CairnClient.connect(members.context().timeout(Duration.ofSeconds(60)));
    }

    private Path driverOf(final int id) {
        return dir.resolve("driver-" + id);
    }

    @ParameterizedTest
    @ValueSource(strings = {"invoker", "shared"})
    void shouldLetClientsInAgainWhenTheFilesOfTheDriversWereRemoved(final String mode) {
        members.engine(engine -> engine.set("cluster.driver", mode));
        members.cluster(cluster -> cluster.aeronDirectory(driverOf(EngineInternals.memberId(cluster))));
        members.launch(dir, false, 2);
        try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
            store.put(KEY, bytes("1"));
            for (int id = 0; id < members.count(); id++) {
                IoUtil.delete(driverOf(id).toFile(), false);
            }
            Members.await(() -> Files.exists(driverOf(0).resolve("cnc.dat")) && Files.exists(driverOf(1).resolve("cnc.dat")));
            try (CairnClient another = connect(); KeyValueStore other = another.keyValueStore()) {
                assertArrayEquals(bytes("1"), other.get(KEY));
                other.put(KEY, bytes("2"));
            }
            assertArrayEquals(bytes("2"), store.get(KEY));
        }
        assertNull(members.engine(0).failure());
        assertNull(members.engine(1).failure());
    }

    private Path newClientDriver() {
        return dir.resolve("client-" + clientDrivers++);
    }

    @Test
    void shouldGoOnWithAClientWhoseDriverEndedOrWhoseThreadWasInterrupted() {
        members.launch(dir, false, 1);
        final RemoteAgent agent = new RemoteAgent(
            EngineInternals.conclude(members.context()), DriverMode.INVOKER, this::newClientDriver, error -> { }, SystemNanoClock.INSTANCE);
        final EmbeddedClient client = new EmbeddedClient(agent.newLink(LinkKind.EXCLUSIVE, agent::doWork, true), null);
        try (StoreGroup group = StoreGroup.remote(() -> client, SESSION_NS, true, null); KeyValueStore store = group.keyValueStore()) {
            store.put(KEY, bytes("1"));
            Thread.currentThread().interrupt();
            for (int i = 0; i < 100; i++) {
                agent.doWork();
            }
            assertTrue(Thread.interrupted(), "the interrupt is the application's");
            store.put(KEY, bytes("2"));
            assertEquals(1, clientDrivers);
            IoUtil.delete(dir.resolve("client-0").toFile(), false);
            Members.await(() -> agent.doWork() >= 0 && clientDrivers > 1);
            store.put(KEY, bytes("3"));
            assertArrayEquals(bytes("3"), store.get(KEY));
        } finally {
            agent.onClose();
        }
    }

    @Test
    void shouldServeClientsWhileTheThreadThatDrivesTheMemberIsInterrupted() {
        members.engine(engine -> engine.set("threading.mode", "invoker"));
        members.launch(dir, false, 1);
        final CompletableFuture<byte[]> answer = CompletableFuture.supplyAsync(() -> {
            try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
                store.put(KEY, bytes("1"));
                return store.get(KEY);
            }
        });
        Thread.currentThread().interrupt();
        try {
            Members.await(() -> members.engine(0).doWork() >= 0 && answer.isDone());
        } finally {
            assertTrue(Thread.interrupted(), "the interrupt is the application's");
        }
        assertArrayEquals(bytes("1"), answer.join());
    }
}
