package io.cairn.bench.peers.capacity;

import io.cairn.bench.peers.service.StoreWorker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(300)
final class StoreTurnsTest {
    private static final long DURATION_NS = TimeUnit.SECONDS.toNanos(1);

    private final List<String> failed = new ArrayList<>();
    private final StoreTurns turns = new StoreTurns((product, cause) -> failed.add(product));

    @TempDir
    private Path place;

    @Test
    void shouldStopStoresBetweenTurnsAndGoOnWithoutOneThatDied() throws IOException, InterruptedException {
        try (StoreProcess cairn = start("cairn")) {
            load("cairn", cairn);
            try (StoreProcess rocks = start("rocksdb")) {
                load("rocksdb", rocks);

                final Map<String, Double> rates = turns.measure("mix uniform 2", DURATION_NS);

                assertTrue(rates.get("cairn") > 0 && rates.get("rocksdb") > 0, rates::toString);
                // A signal arrives asynchronously. The test's timeout bounds the wait.
                while (stoppedChildren() < 2) {
                    Thread.sleep(1);
                }
            }

            assertEquals(Set.of("cairn"), turns.measure("get uniform 2", DURATION_NS).keySet());
            assertEquals(List.of("rocksdb"), failed);
        }
    }

    private static int stoppedChildren() throws IOException {
        int count = 0;
        for (final ProcessHandle child : ProcessHandle.current().children().toList()) {
            count += Files.readString(Path.of("/proc/" + child.pid() + "/status")).contains("(stopped)") ? 1 : 0;
        }
        return count;
    }

    private void load(final String product, final StoreProcess store) throws IOException {
        store.sendRequest("create");
        store.sendRequest("load");
        turns.add(product, store);
    }

    private StoreProcess start(final String product) throws IOException {
        final Path directory = Files.createDirectory(place.resolve(product));
        return new StoreProcess(List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
            "-cp", System.getProperty("java.class.path"), StoreWorker.class.getName(), product, directory.toString(), "2000", "1073741824"),
            directory);
    }
}
