package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.ReadIndexWaiters;

import java.util.concurrent.CompletableFuture;

/** Lets a reader outside the pipeline wait until a member has every acknowledged write. Any thread but the engine's own may use it. */
public final class ReadBarrier {
    private ReadBarrier() {
    }

    /**
     * Waits for a {@link #readIndex}, and until this member has applied it.
     *
     * @param pause called between polls. It bounds the wait by throwing, and must drive an engine that has no threads.
     */
    public static long await(final Pipeline pipeline, final Runnable pause) {
        final long index = readIndex(pipeline, pause);
        while (pipeline.appliedIndex() < index) {
            pause.run();
        }
        return index;
    }

    /**
     * Waits until a quorum has confirmed a read index (ReadIndex). It asks again after a change of leader.
     *
     * @param pause as for {@link #await}. The answer unparks this thread.
     * @return an index that covers every write that was acknowledged before the call.
     */
    public static long readIndex(final Pipeline pipeline, final Runnable pause) {
        final PipelinePositions positions = pipeline.positions();
        while (true) {
            final CompletableFuture<Long> begun = new CompletableFuture<>();
            final ReadIndexWaiters.Waiter waiter = new ReadIndexWaiters.Waiter();
            pipeline.control().submit(() -> begun.complete(beginRead(pipeline, waiter)));
            pipeline.signalIngress();
            do {
                pause.run();
            } while (!begun.isDone());
            final long ticket = begun.join();
            while (ticket > positions.readConfirmed.get() && ticket > positions.readAborted.get()) {
                pause.run();
            }
            if (ticket > 0 && ticket <= positions.readConfirmed.get()) {
                return positions.readIndex.get();
            }
        }
    }

    /** Runs on the Sequencer, unless the engine has stopped. A refusal wakes nobody, so the pause spaces out the attempts. */
    private static long beginRead(final Pipeline pipeline, final ReadIndexWaiters.Waiter waiter) {
        final long ticket = pipeline.isOpen() ? pipeline.control().beginRead() : -1;
        if (ticket > 0) {
            pipeline.positions().readWaiters.add(waiter, ticket);
        }
        return ticket;
    }
}
