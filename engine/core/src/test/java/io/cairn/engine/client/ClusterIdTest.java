package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.fixture.Members;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Clients whose endpoints belong to two clusters. */
@Tag("full")
@Timeout(120)
final class ClusterIdTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    private final Members own = new Members();
    private final Members other = new Members();

    @BeforeEach
    void launch() {
        own.cluster(cluster -> cluster.bootstrap(true)).launch(dir.resolve("own"), false, 1);
        other.cluster(cluster -> cluster.bootstrap(true)).launch(dir.resolve("other"), false, 1);
        own.leader();
        other.leader();
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(own, other);
    }

    private CairnClientContext both() {
        return new CairnClientContext().cluster(other.endpoint(0) + "," + own.endpoint(0)).bufferLength(1 << 20);
    }

    private static byte[] valueAt(final Members members) {
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            return store.get(KEY);
        }
    }

    private void assertNamesBoth(final Executable call) {
        final String message = assertThrows(RuntimeException.class, call).getMessage();
        assertTrue(message.contains("different clusters") && message.contains(own.endpoint(0)) && message.contains(other.endpoint(0)), message);
    }

    @Test
    void shouldUseNeitherClusterUntilOneIsStopped() {
        assertNamesBoth(() -> CairnClient.connect(both()));
        try (CairnClient client = CairnClient.unconnected(both().timeout(Duration.ofSeconds(3))); KeyValueStore store = client.keyValueStore()) {
            assertNamesBoth(() -> store.put(KEY, KEY));
            assertNull(valueAt(own));
            assertNull(valueAt(other));
            other.stop(0);
            Members.await(() -> {
                try {
                    store.put(KEY, KEY);
                    return true;
                } catch (final KeyValueException ex) {
                    return false;
                }
            });
            assertArrayEquals(KEY, valueAt(own));
        }
    }

    @Test
    void shouldServeAClientThatOnlyWatchesOnceTheOtherClusterIsStopped() {
        final ChangeStream.Handler ignore = (index, term, timestampMs, command, offset, length) -> { };
        try (CairnClient client = CairnClient.unconnected(both()); ChangeStream refused = client.subscribe(1)) {
            assertNamesBoth(() -> Members.await(() -> refused.poll(ignore, 1) != 0));
            other.stop(0);
            Members.await(() -> {
                try (ChangeStream stream = client.subscribe(1)) {
                    Members.await(() -> stream.poll(ignore, 1) > 0);
                    assertEquals(own.engine(0).historyId(), stream.historyId());
                    return true;
                } catch (final EngineException ex) {
                    // The conflict holds until the next survey.
                    return false;
                }
            });
        }
    }

    @Test
    void shouldStayWithItsClusterWhenAnotherAppearsAtAnEndpoint() {
        other.stop(0);
        try (CairnClient client = CairnClient.connect(both())) {
            other.launch(0);
            other.leader();
            own.restart(0);
            own.leader();
            try (KeyValueStore store = client.keyValueStore()) {
                store.put(KEY, KEY);
            }
            assertArrayEquals(KEY, valueAt(own));
            assertNull(valueAt(other));
            assertEquals(own.engine(0).digest(false).value(), client.digest(false).value());
        }
    }

    @Test
    void shouldUseTheNamedClusterAmongSeveral() {
        try (CairnClient client = CairnClient.connect(both().clusterId(own.engine(0).historyId())); KeyValueStore store = client.keyValueStore()) {
            store.put(KEY, KEY);
        }
        assertArrayEquals(KEY, valueAt(own));
        assertNull(valueAt(other));
    }
}
