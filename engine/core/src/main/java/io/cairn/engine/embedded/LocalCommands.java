package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.LocalWrite;
import io.cairn.engine.pipeline.link.StoreWriter;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.concurrent.Semaphore;

/**
 * Runs the commands of an engine's stores through its {@link StoreWriter}, in place of a {@link StoreConnection}. It limits the asynchronous commands
 * in flight by number and by bytes, as a client's window and the ingress ring do. Thread-safe.
 */
final class LocalCommands {
    final StoreWriter writer;
    final WriteSlots slots;

    private final ClientChannel readers;
    private final Semaphore window;
    private final int inFlightMax;
    private final int bytesPerPermit;
    /** Decodes the replies to asynchronous commands. The writer's lock guards it. */
    private final KeyValueReplies replies = new KeyValueReplies();

    /** @param client the client that carries the stores' ordered queries; it supplies the limits. */
    LocalCommands(final StoreWriter writer, final EmbeddedClient client) {
        this.writer = writer;
        slots = new WriteSlots(client.requestBytesMax());
        readers = client.channel();
        inFlightMax = client.inFlightMax();
        window = new Semaphore(inFlightMax);
        bytesPerPermit = Math.max(1, client.ingressBytes() / inFlightMax);
    }

    /** Has the contract of {@link StoreConnection#submit}. */
    boolean submit(final Call<?> call) {
        if (!call.isBlocking()) {
            submitAsync(call);
            return true;
        }
        final WriteSlots.Slot slot = slots.take();
        try {
            ((Call.Command)call.request).encode(slot.encoder);
            final LocalWrite write = slot.write.prepare(slot.encoder.length());
            writer.write(write, slot.waiter, slot.useCount++);
            if (write.isDone()) {
                complete(call, write, new KeyValueReplies().wrap(write.buffer(), 0, write.length()));
            }
            return call.isDone;
        } catch (final KeyValueException tooLarge) {
            call.fail(tooLarge);
            return true;
        } finally {
            slots.release(slot);
        }
    }

    /** Never throws: the call is completed exactly once, here if the engine has not accepted it. */
    private void submitAsync(final Call<?> call) {
        LocalWrite write = null;
        int heldPermits = 0;
        try {
            final long number;
            final WriteSlots.Slot slot = slots.take();
            try {
                number = slot.useCount++;
                ((Call.Command)call.request).encode(slot.encoder);
                write = newAsyncWrite(call, slot.encoder);
            } finally {
                slots.release(slot);
            }
            heldPermits = acquire(permits(write.length()));
            call.isSent = true;
            writer.writeAsync(write, number);
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            if (!call.isDone && (write == null || !write.isAccepted())) {
                window.release(heldPermits);
                call.fail(ex);
            }
        }
    }

    private LocalWrite newAsyncWrite(final Call<?> call, final CommandEncoder encoder) {
        final int length = encoder.length();
        final int permits = permits(length);
        final byte[] command = Arrays.copyOf(encoder.buffer().byteArray(), Math.max(length, LocalWrite.REPLY_BYTES_MAX));
        return new LocalWrite(new UnsafeBuffer(command), readers, done -> {
            complete(call, done, done.length() == 0 ? null : replies.wrap(done.buffer(), 0, done.length()));
            release(permits);
        }).prepare(length);
    }

    private void complete(final Call<?> call, final LocalWrite write, final KeyValueReplies reply) {
        if (write.status() != ReplyStatus.NO_SPACE) {
            call.complete(write.status(), write.index(), reply);
            return;
        }
        try {
            call.fail(failure(write));
        } catch (final VirtualMachineError | LinkageError ex) {
            // This may be the engine's thread, which must survive.
            call.fail(ex);
        }
    }

    /** Returns the exception for a write that was refused or has failed. */
    KeyValueException failure(final LocalWrite write) {
        final int status = write.status();
        return status == ReplyStatus.NO_SPACE ? new KeyValueException(status, readers.explainNoSpace()) : new KeyValueException(status);
    }

    private void release(final int permits) {
        try {
            window.release(permits);
        } catch (final OutOfMemoryError ex) {
            // Waking a virtual thread allocates. The permits are back, and the engine must go on to deliver the other results.
        }
    }

    private int permits(final int commandLength) {
        return Math.min(inFlightMax, 1 + commandLength / bytesPerPermit);
    }

    /** Waits for room in the window. The wait ends, because the engine finishes every write that it has accepted, also when it stops. */
    private int acquire(final int permits) {
        if (!window.tryAcquire(permits)) {
            readers.onBackPressured();
            window.acquireUninterruptibly(permits);
        }
        return permits;
    }
}
