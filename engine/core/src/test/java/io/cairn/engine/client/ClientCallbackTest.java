package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.gateway.AdminHandler;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

/** A callback of a remote client may make a blocking call, and closing the client ends its threads. */
@Tag("full")
@Timeout(120)
final class ClientCallbackTest {
    private static final byte[] KEY = {1};

    @Test
    void shouldServeABlockingCallInACallbackAndLeaveNoThreadWhenClosedBeforeItsStore(@TempDir final Path dir) throws Exception {
        final Set<Thread> before = Thread.getAllStackTraces().keySet();
        final CompletableFuture<AdminHandler.Answer> asked = new CompletableFuture<>();
        try (Members members = new Members()) {
            members.cluster(cluster -> cluster.bootstrap(true).adminHandler((buffer, offset, length, answer) -> asked.complete(answer)));
            members.launch(dir, false, 1);
            members.leader();
            try (CairnClient client = CairnClient.connect(members.context())) {
                final KeyValueStore store = client.keyValueStore();
                store.putAsync(KEY, KEY).get();
                final CompletableFuture<byte[]> read = client.adminAsync(members.target(0), KEY).thenApply(store::get);
                asked.get().complete(KEY);
                assertArrayEquals(KEY, read.get());
            }
        }
        Members.await(() -> Thread.getAllStackTraces().keySet().stream()
            .noneMatch(thread -> thread.getName().startsWith("cairn-") && !before.contains(thread)));
    }
}
