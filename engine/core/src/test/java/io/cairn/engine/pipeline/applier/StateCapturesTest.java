package io.cairn.engine.pipeline.applier;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.pipeline.mailbox.DigestMailbox;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Which marks a restarted member digests. */
@Tag("full")
final class StateCapturesTest {
    private static final int UNCOMMITTED_ENTRIES = 20;

    @TempDir
    Path dir;

    private HandDrivenCluster cluster;

    @BeforeEach
    void start() {
        cluster = new HandDrivenCluster(dir, 3, 3);
        for (int id = 0; id < 3; id++) {
            cluster.launch(id);
        }
        cluster.lead(0);
        cluster.put(3);
        cluster.awaitEqualStates();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void shouldDigestAMarkThatReplacesATruncatedEntry() {
        cluster.mute(0, true);
        long truncatedIndex = 0;
        for (int i = 0; i < UNCOMMITTED_ENTRIES; i++) {
            truncatedIndex = appendMark(0);
        }
        cluster.driveFor(20);
        cluster.stop(0);
        cluster.mute(0, false);
        final int leader = cluster.leader();
        assertTrue(EngineAccess.log(cluster.launch(0)).lastIndex() >= truncatedIndex);
        cluster.awaitEqualStates();

        final long index = appendMark(leader);

        assertTrue(index > 0 && index < truncatedIndex, "the mark is entry " + index + ", and the log ended at " + truncatedIndex);
        assertEquals(awaitDigest(leader, index), awaitDigest(0, index));
    }

    @Test
    void shouldNotDigestAMarkThatIsReplayedAtStartup() {
        final long replayedIndex = appendMark(0);
        awaitDigest(1, replayedIndex);
        cluster.kill(1, dir.resolve("image"));
        assertTrue(cluster.launch(1).appliedIndex() < replayedIndex);
        final CompletableFuture<DigestMailbox.Result> replayed = requestDigest(1, replayedIndex);
        cluster.awaitEqualStates();

        // Digests are computed in order, so that of the replayed mark would be there before this one.
        awaitDigest(1, appendMark(cluster.leader()));

        assertFalse(replayed.isDone());
    }

    private long appendMark(final int leader) {
        final CompletableFuture<Long> mark = new CompletableFuture<>();
        EngineAccess.control(cluster.member(leader)).requestDigestMark(mark::complete);
        cluster.driveUntil("the mark is appended", mark::isDone);
        return mark.join();
    }

    private CompletableFuture<DigestMailbox.Result> requestDigest(final int id, final long index) {
        final CompletableFuture<DigestMailbox.Result> result = new CompletableFuture<>();
        EngineAccess.control(cluster.member(id)).digests().request(index, result::complete);
        return result;
    }

    private DigestMailbox.Result awaitDigest(final int id, final long index) {
        cluster.driveUntil("the mark is applied", () -> cluster.member(id).appliedIndex() >= index);
        return requestDigest(id, index).orTimeout(20, TimeUnit.SECONDS).join();
    }
}
