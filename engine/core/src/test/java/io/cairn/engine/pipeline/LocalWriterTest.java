package io.cairn.engine.pipeline;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.fsm.Limits;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The admission of writes on their caller's thread, in an engine whose duty cycles the test runs. */
@Timeout(60)
final class LocalWriterTest {
    private static final long VOLUME_BYTES = (1L << 30) / VolumeRig.SCALE;
    private static final CycleArbiter.Scheduler NEVER_WAITING = new CycleArbiter.Scheduler() {
        @Override
        public boolean givesUp() {
            return true;
        }
    };

    private final VolumeRig rig = new VolumeRig(1, VOLUME_BYTES);
    private StorageEngine engine;
    private LocalWriter writer;

    private void launch(final String durability) {
        engine = rig.set("durability", durability).launch().members[0];
        // Each write stands for a caller that has just found the engine open.
        writer = EngineAccess.localWriter(engine, () -> true, NEVER_WAITING);
        rig.driveUntil("the log is applied", () -> engine.appliedIndex() == engine.appendedIndex());
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private static UnsafeBuffer commandOf(final WriteBatch batch) {
        final UnsafeBuffer command = new UnsafeBuffer(new byte[batch.lengthBytes() + LocalWrite.REPLY_BYTES_MAX]);
        command.putBytes(0, batch.buffer(), 0, batch.lengthBytes());
        return command;
    }

    /** Returns a future of the write's log index. */
    private CompletableFuture<Long> writeAsync(final WriteBatch batch) {
        final CompletableFuture<Long> index = new CompletableFuture<>();
        writer.writeAsync(new LocalWrite(commandOf(batch), null, done -> index.complete(done.index())).prepare(batch.lengthBytes()));
        return index;
    }

    private LocalWrite submit(final WriteBatch batch) {
        final LocalWrite write = new LocalWrite(commandOf(batch)).prepare(batch.lengthBytes());
        writer.write(write);
        return write;
    }

    /** Returns the write's status. */
    private int write(final WriteBatch batch) {
        final LocalWrite write = submit(batch);
        rig.driveUntil("the write is done", write::isDone);
        return write.status();
    }

    /** Returns the status of a write that must be done without a duty cycle. */
    private int writeAtOnce(final WriteBatch batch) {
        final LocalWrite write = submit(batch);
        assertTrue(write.isDone());
        return write.status();
    }

    /** Returns a batch of tiny rows between the even keys, so that it changes many pages with few bytes of log. */
    private static WriteBatch scatteredPuts(final int count, final int keyStep) {
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            batch.put(VolumeRig.key(2 * i * keyStep + 1), new byte[1]);
        }
        return batch;
    }

    /** Runs the action in the middle of applying each put. */
    private void duringPut(final Runnable action) {
        EngineInternals.storage(engine).state().tables().listen(new WriteListener() {
            @Override
            public void onPut(
                final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value,
                final int valueOffset, final int valueLength) {
                action.run();
            }

            @Override
            public void onRemove(final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final long rows) {
                throw new AssertionError("nothing is removed");
            }
        });
    }

    /** Loads the even keys into a third of the volume, and returns their number. */
    private int loadAndCompact() {
        final int rows = (int)(VOLUME_BYTES / VolumeRig.VALUE_BYTES / 3);
        final int[] next = {0};
        assertEquals(ReplyStatus.OK, rig.write(rows, () -> 2 * next[0]++, false), rig::describe);
        rig.await(engine.compact());
        assertFalse(rig.isFull(0), rig::describe);
        return rows;
    }

    @Test
    void shouldLogAWriteThatFoundTheLockTakenBeforeTheNextOneOfItsThread() {
        // Under this durability another caller applies its own write while it holds the lock, where the listener can stop it.
        launch("os");
        final CompletableFuture<Void> applying = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        duringPut(() -> {
            applying.complete(null);
            released.join();
        });
        final long lastIndex = engine.appendedIndex();
        final CompletableFuture<Integer> other = CompletableFuture.supplyAsync(() -> write(scatteredPuts(1, 1)), task -> new Thread(task).start());
        CompletableFuture.anyOf(applying, other).join();
        final CompletableFuture<Long> earlier = writeAsync(scatteredPuts(1, 1));
        released.complete(null);
        assertEquals(ReplyStatus.OK, other.join());
        assertEquals(lastIndex + 1, EngineAccess.lastAssignedIndex(engine), "the earlier write still waits");

        final CompletableFuture<Long> later = writeAsync(scatteredPuts(1, 1));
        assertEquals(lastIndex + 2, rig.await(earlier));
        assertEquals(lastIndex + 3, rig.await(later));
    }

    /** A logged command cannot be refused any more, so this one would use the space that is reserved for snapshots and deletes. */
    @Test
    void shouldRefuseAWriteWhosePagesWouldNotFitBeforeItIsLogged() {
        launch("group");
        final int rows = loadAndCompact();
        final long lastIndex = engine.appendedIndex();
        assertEquals(ReplyStatus.NO_SPACE, write(scatteredPuts(150, rows / 150)), rig::describe);
        assertEquals(lastIndex, engine.appendedIndex());
        assertEquals(ReplyStatus.OK, write(scatteredPuts(1, 1)), rig::describe);
    }

    @Test
    void shouldKeepTheSpaceOfALoggedWriteReservedUntilItIsApplied() {
        launch("group");
        final WriteBatch batch = scatteredPuts(12, loadAndCompact() / 12);
        // Without a census the cost is overestimated, and even the first write would wait.
        final SpaceLedger ledger = EngineInternals.positions(engine).space;
        ledger.requestCensus();
        rig.driveUntil("the pages are counted", () -> ledger.charges.isCensusCurrent);
        final long lastIndex = engine.appendedIndex();

        final CompletableFuture<Long> first = writeAsync(batch);
        assertEquals(lastIndex + 1, EngineAccess.lastAssignedIndex(engine), "one such write fits");
        writeAsync(batch);
        final CompletableFuture<Long> third = writeAsync(batch);
        assertTrue(EngineAccess.lastAssignedIndex(engine) < lastIndex + 3, "three do not fit together");

        assertEquals(lastIndex + 1, rig.await(first));
        assertEquals(lastIndex + 3, rig.await(third), rig::describe);
    }

    /** The engine's thread stands by while callers apply their own writes, and one entry expires only a few keys. */
    @Test
    void shouldClearABacklogOfExpiredKeysWithoutADutyCycle() {
        launch("os");
        final int batches = 10;
        for (int number = 0; number < batches; number++) {
            final WriteBatch expiring = new WriteBatch();
            for (int i = 1; i <= Limits.EXPIRIES_PER_ENTRY_MAX; i++) {
                final byte[] key = VolumeRig.key(2 * (number * Limits.EXPIRIES_PER_ENTRY_MAX + i));
                expiring.put(AsyncKeyValue.DEFAULT_TABLE, key, new byte[1], Duration.ofMinutes(1));
            }
            assertEquals(ReplyStatus.OK, write(expiring));
        }
        final Position nextTimerMs = EngineInternals.positions(engine).nextTimerMs;
        rig.nowNs += Duration.ofMinutes(2).toNanos();

        assertEquals(ReplyStatus.OK, writeAtOnce(scatteredPuts(1, 1)));
        assertNotEquals(PipelinePositions.NO_TIMER, nextTimerMs.get(), "the first write finds the backlog");
        assertEquals(ReplyStatus.OK, writeAtOnce(scatteredPuts(1, 1)));
        assertEquals(PipelinePositions.NO_TIMER, nextTimerMs.get(), "the second logs the ticks that clear it");
    }

    @Test
    void shouldStopTheEngineAndLogNothingMoreAfterACallerFailedInTheMiddleOfAnEntry() {
        launch("os");
        duringPut(() -> {
            throw new IllegalStateException("injected");
        });

        final LocalWrite failed = submit(scatteredPuts(2, 1));
        assertNotNull(engine.failure());
        assertEquals(ReplyStatus.CLOSED, writeAtOnce(scatteredPuts(1, 1)));
        assertEquals(failed.index(), EngineAccess.lastAssignedIndex(engine));

        rig.stop(0);
        assertTrue(failed.isDone());
        assertEquals(ReplyStatus.UNKNOWN, failed.status());
    }

    @Test
    void shouldRefuseAWriteThatGetsTheLockAfterTheEngineHasClosed() {
        launch("os");
        rig.stop(0);
        assertEquals(ReplyStatus.CLOSED, writeAtOnce(scatteredPuts(1, 1)));
    }
}
