package io.cairn.engine.node.backup;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Takes checkpoints beside writers, snapshots, cleaning, expiry and recycled segments, and then uses the source and its checkpoints in turn, with
 * kills and power cuts. Each store must hold exactly the rows of its index and its own writes. {@code -Dcairn.checkpoint.seeds=1..500} chooses the
 * seeds. Full volumes are left to {@code KeptCheckpointsTest}.
 */
@Tag("full")
final class CheckpointModelTest {
    private static final List<String> REQUIRED = List.of(
        "checkpoints of checkpoints", "writes during a checkpoint", "snapshots during a checkpoint", "linked segments", "recycled segments",
        "files shipped before", "expired rows", "lost writes", "unfinished checkpoints refused", "unsynced checkpoints refused");

    @Test
    void shouldKeepExactlyTheRowsOfItsIndexAndItsOwnWritesInEachStore() {
        final String[] range = System.getProperty("cairn.checkpoint.seeds", "1..5").split("\\.\\.");
        final Map<String, Long> counts = new TreeMap<>();
        for (long seed = Long.parseLong(range[0]); seed <= Long.parseLong(range[range.length - 1]); seed++) {
            final CheckpointedStores stores = new CheckpointedStores(seed, counts);
            try (stores) {
                stores.run();
            } catch (final RuntimeException | AssertionError failure) {
                final List<String> last = stores.trace.subList(Math.max(1, stores.trace.size() - 15), stores.trace.size());
                throw new AssertionError("seed " + seed + ", " + stores.trace.get(0) + ", after " + last, failure);
            }
        }
        System.out.println(counts);
        assertTrue(range.length == 1 || counts.keySet().containsAll(REQUIRED), counts::toString);
    }
}
