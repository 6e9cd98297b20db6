package io.cairn.engine.pipeline.applier;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.divergence.EffectHash;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.outcome.OutcomeWriter;
import io.cairn.fsm.LogEntry;
import io.cairn.wal.io.MappedStorageIo;
import org.agrona.concurrent.CachedNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Takes the Applier's steps for events by hand. */
final class EventBacklogTest {
    private final PipelinePositions positions = new PipelinePositions(0, 0);
    private final CachedNanoClock clock = new CachedNanoClock();
    private final EventBacklog backlog = new EventBacklog(positions, clock);
    private final EffectHash hash = new EffectHash(positions.hashes);
    private final LogEntry entry = new LogEntry();
    private final byte[] bytes = new byte[500];

    private void emit() {
        entry.wrap(entry.index() + 1, 1, 0, null, 0, 0).emit(bytes, bytes);
        hash.beginEntry(entry.index());
        hash.addEvents(entry.details());
        positions.outcomes.record(entry.index(), true, entry.details().buffer(), entry.details().length());
    }

    @Test
    void shouldWaitOnlyForEventsAndNotForever() {
        for (int i = 0; i < 10_000; i++) {
            emit();
        }
        assertFalse(backlog.mustWait());
        positions.outcomes.onEvents();
        assertTrue(backlog.mustWait());
        clock.advance(EventBacklog.WAIT_MAX_NS - 1);
        assertTrue(backlog.mustWait());
        clock.advance(1);
        assertFalse(backlog.mustWait());
    }

    @Test
    @Tag("full")
    void shouldAllocateNothingForAnotherFullBacklog(@TempDir(factory = MemoryDirectory.class) final Path dir) {
        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        positions.outcomes.onEvents();
        long leastBytes = Long.MAX_VALUE;
        try (OutcomeWriter writer = new OutcomeWriter(new MappedStorageIo(), dir, positions.outcomes, error -> fail(error))) {
            // The JVM itself allocates in the rounds in which it compiles.
            for (int round = 0; round < 10 && leastBytes > 0; round++) {
                final long beforeBytes = threads.getCurrentThreadAllocatedBytes();
                assertFalse(backlog.mustWait());
                while (!backlog.mustWait()) {
                    emit();
                }
                leastBytes = Math.min(leastBytes, threads.getCurrentThreadAllocatedBytes() - beforeBytes);
                writer.doWork(1);
            }
        }
        assertEquals(0, leastBytes);
    }
}
