package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.PipelinePositions;

import java.util.concurrent.CompletableFuture;

/** Lets a reader outside the pipeline wait until a member has every acknowledged write. Any thread but the engine's own may use it. */
public final class ReadBarrier {
    private ReadBarrier() {
    }

    /**
     * Waits until a quorum has confirmed a read index (ReadIndex), and this member has applied it. It asks again after a change of leader.
     *
     * @param pause called between polls. It bounds the wait by throwing, and must drive an engine that has no threads.
     * @return an index that covers every write that was acknowledged before the call.
     */
    public static long await(final Pipeline pipeline, final Runnable pause) {
        final long index = readIndex(pipeline, pause);
        while (pipeline.appliedIndex() < index) {
            pause.run();
        }
        return index;
    }

    private static long readIndex(final Pipeline pipeline, final Runnable pause) {
        final PipelinePositions positions = pipeline.positions();
        while (true) {
            final CompletableFuture<Long> begun = new CompletableFuture<>();
            pipeline.control().submit(() -> begun.complete(pipeline.isOpen() ? pipeline.control().beginRead() : -1L));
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
}
