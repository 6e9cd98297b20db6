package io.cairn.engine.pipeline.local;

import io.cairn.engine.client.ReplyStatus;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class LocalWritesShutdownTest {
    private final LocalWrites writes = new LocalWrites();

    private LocalWrite accept() {
        final LocalWrite write = new LocalWrite(new UnsafeBuffer(new byte[LocalWrite.REPLY_BYTES_MAX])).prepare(1);
        writes.accept(write);
        return write;
    }

    @Test
    void shouldFinishALoggedWriteAsUnknownAndAllOthersAsClosed() {
        final List<LocalWrite> all = List.of(accept(), accept(), accept());
        writes.onLogged(all.get(0), 7);
        writes.offer(all.get(1));
        writes.finishAll();
        writes.offer(all.get(2));

        assertTrue(all.stream().allMatch(LocalWrite::isDone));
        assertEquals(List.of(ReplyStatus.UNKNOWN, ReplyStatus.CLOSED, ReplyStatus.CLOSED), all.stream().map(LocalWrite::status).toList());
        assertEquals(0, writes.unfinishedCount());
    }

    /** The log is unmapped after this, so no caller may still be appending to it. */
    @Test
    void shouldWaitForTheCallerThatHoldsTheLock() throws InterruptedException {
        assertTrue(writes.lock.tryLock());
        final Thread closer = new Thread(writes::finishAll);
        closer.start();
        while (closer.getState() == Thread.State.RUNNABLE) {
            Thread.yield();
        }
        assertFalse(writes.hasEnded());
        writes.unlock();
        closer.join();
        assertTrue(writes.hasEnded());
    }
}
