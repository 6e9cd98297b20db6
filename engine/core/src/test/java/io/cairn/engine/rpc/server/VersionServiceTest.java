package io.cairn.engine.rpc.server;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.engine.versions.ViewVersion;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;

@Timeout(60)
final class VersionServiceTest {
    private static CompletableFuture<VersionReply> open(final VersionService service, final long leastIndex) {
        final CompletableFuture<VersionReply> reply = new CompletableFuture<>();
        service.submit(
            new VersionRequest(0, VersionRequest.STATE, leastIndex, true, new byte[0]), "client",
            bytes -> reply.complete(VersionReply.decode(new UnsafeBuffer(bytes))));
        return reply;
    }

    @Test
    void shouldServeAnyNumberOfShortIteratorsButNoneWhoseEntryIsMissing(@TempDir final Path dir) {
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small"));
            VersionService service = new VersionService(any -> new ViewVersion(engine.readView()), null, () -> 1, new RevocableVersions(1))) {
            assertEquals(VersionReply.ELSEWHERE, open(service, 2).join().code());
            for (int i = 0; i < 1_200; i++) {
                assertEquals(VersionReply.OK, open(service, 1).join().code());
            }
        }
    }
}
