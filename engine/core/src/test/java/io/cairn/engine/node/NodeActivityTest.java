package io.cairn.engine.node;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;

/** An idle monitor samples only every few seconds, so whatever a user does must show as activity. */
@Timeout(60)
final class NodeActivityTest {
    private static final byte[] KEY = {1};

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldSeeEachKindOfUseAndThenComeToRest(final String mode) {
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode))) {
            final StorageEngine engine = store.engine();
            final NodeActivity activity = new NodeActivity(EngineAccess.pipeline(engine), EngineAccess.storage(engine), () -> 0);
            final List<Runnable> uses = List.of(
                () -> store.put(KEY, KEY), () -> store.get(KEY), () -> store.getAsync(KEY).join(), () -> engine.takeSnapshot().join(),
                engine::newClient, store::pin);
            for (final Runnable use : uses) {
                Members.await(() -> !activity.hasChanged());
                use.run();
                Members.await(activity::hasChanged);
            }
        }
    }
}
