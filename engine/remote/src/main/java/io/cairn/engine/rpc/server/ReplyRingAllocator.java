package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.rpc.protocol.ReplyEntry;
import io.cairn.threads.SharedTask;
import io.cairn.threads.TaskSchedule;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Allocates the reply rings of remote clients on a shared thread, because an allocation may take milliseconds or fail for lack of memory. The
 * common pool would not work: an application may block all of its threads in calls that wait for this very client. The queue holds at most one task
 * for each connection. Called by the Sequencer.
 */
final class ReplyRingAllocator implements AutoCloseable {
    private static final long CLOSE_TIMEOUT_S = 10;

    private final ClientRegistry registry;
    private final int inFlightMax;
    private final Runnable wakeSequencer;
    private final TaskSchedule schedule = new TaskSchedule("cairn-reply-rings", SharedTask.Kind.ENGINE, ReplyRingAllocator.class.getClassLoader());
    /** The allocation that ends last, or null once it is known to have ended. */
    private CompletableFuture<ReplyBatcher> latest;

    ReplyRingAllocator(final ClientRegistry registry, final int inFlightMax, final Runnable wakeSequencer) {
        this.wakeSequencer = wakeSequencer;
        this.registry = registry;
        this.inFlightMax = inFlightMax;
    }

    /** Starts allocating a client's reply ring and batcher. The result must later be passed to {@link #release}. */
    CompletableFuture<ReplyBatcher> allocate(final ReplyPublisher publisher, final ReplyPublisher.Sender sender, final boolean isSmall) {
        final int frameBytesMax = publisher.frameBytesMax();
        final int replyBytesMax = ReplyEntry.bodyBytesMax(publisher.bodyBytesMax());
        final CompletableFuture<ReplyBatcher> allocation = CompletableFuture.supplyAsync(() -> {
            // Allocate the frame first, so that a failure leaves no client registered.
            final UnsafeBuffer frame = ReplyBatcher.newFrame(frameBytesMax);
            final ClientChannel ring = isSmall ? registry.registerSmall(inFlightMax, replyBytesMax) : registry.register(inFlightMax, replyBytesMax);
            return new ReplyBatcher(frame, ring, sender);
        }, task -> schedule.schedule(task, 0));
        allocation.thenRun(wakeSequencer);
        latest = allocation;
        return allocation;
    }

    /** Returns true while a client waits for its ring. */
    boolean isBusy() {
        if (latest != null && latest.isDone()) {
            latest = null;
        }
        return latest != null;
    }

    /** Frees the ring now, or as soon as it has been allocated. */
    void release(final CompletableFuture<ReplyBatcher> allocation) {
        allocation.thenAccept(batcher -> registry.unregister(batcher.channel()));
    }

    @Override
    public void close() {
        schedule.close();
        try {
            if (latest != null) {
                latest.get(CLOSE_TIMEOUT_S, TimeUnit.SECONDS);
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        } catch (final ExecutionException | TimeoutException noRing) {
            // The client that waited for it is disconnected anyway.
        }
    }
}
