package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.pipeline.LocalWriter;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrite;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Writes to a single node on the caller's thread, as a store does in {@code callers} mode. A write returns as soon as the engine has accepted it, so
 * that the simulation goes on while the caller polls for the result. Single-threaded.
 */
final class CallerWrites implements CycleArbiter.Scheduler {
    private final StorageEngine engine;
    private final LocalWriter writer;
    private final Coverage coverage;

    CallerWrites(final StorageEngine engine, final Coverage coverage) {
        this.engine = engine;
        this.coverage = coverage;
        writer = EngineAccess.localWriter(engine, engine::isServing, this);
    }

    /** Writes a copy of the command. Returns null if the engine has not accepted it, because it has stopped or too many writes are unfinished. */
    LocalWrite write(final DirectBuffer command, final int length) {
        final UnsafeBuffer copy = new UnsafeBuffer(new byte[length + LocalWrite.REPLY_BYTES_MAX]);
        copy.putBytes(0, command, 0, length);
        final LocalWrite write = new LocalWrite(copy).prepare(length);
        writer.write(write);
        if (!write.isAccepted()) {
            return null;
        }
        coverage.add(Coverage.Event.CALLER_THREAD_WRITE);
        isDone(write);
        return write;
    }

    /** Returns true if the write has its result, which it must not get before its entry is committed. */
    boolean isDone(final LocalWrite write) {
        if (write.isDone() && write.status() >= 0 && write.index() > engine.committedIndex()) {
            throw new AssertionError("durability: a caller has the result of entry " + write.index() + ", but only " + engine.committedIndex() +
                " is committed");
        }
        return write.isDone();
    }

    @Override
    public boolean givesUp() {
        return true;
    }

    @Override
    public void park(final long timeoutNs) {
        throw new AssertionError("a caller that has given up was parked");
    }
}
