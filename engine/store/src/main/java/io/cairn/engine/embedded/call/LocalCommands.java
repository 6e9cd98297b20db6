package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.StoreWriter;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.local.StackGuard;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** Runs the commands of an engine's stores through its {@link StoreWriter}, in place of a {@link StoreConnection}. Thread-safe. */
final class LocalCommands extends KeyWriter {
    final WriteSlots slots;

    private final StoreWriter writer;
    private final ClientChannel readers;
    /** Decodes the replies to asynchronous commands. Owner: the thread that runs the duty cycle. */
    private final KeyValueReplies replies = new KeyValueReplies();

    /** @param client the client that carries the stores' ordered queries; it supplies the longest command. */
    LocalCommands(final StoreWriter writer, final RingClient client) {
        this.writer = writer;
        slots = new WriteSlots(client.requestBytesMax());
        readers = client.channel();
    }

    /** Has the contract of {@link StoreConnection#submit}. */
    boolean submit(final Call<?> call) {
        if (!call.isBlocking()) {
            submitAsync(call);
            return true;
        }
        try (WriteSlots.Slot slot = slots.take()) {
            ((Call.Command)call.request).encode(slot.encoder);
            final LocalWrite write = slot.prepare().until(call.deadline);
            writer.write(write, call.request.onQueued());
            if (write.isDone()) {
                complete(call, write, new KeyValueReplies().wrap(write.buffer(), 0, write.length()));
            }
            return call.isDone;
        } catch (final KeyValueException tooLarge) {
            call.fail(tooLarge);
            return true;
        }
    }

    @Override
    void requireStack() {
        StackGuard.requireForRequest(ThreadLocalRandom.current().nextInt());
    }

    @Override
    public long write(final KeyCall call) {
        try (WriteSlots.Slot slot = slots.take()) {
            call.encode(slot.encoder);
            final LocalWrite write = slot.prepare().until(call.deadline());
            writer.write(write, null);
            if (!write.isDone()) {
                throw Call.unknownOutcome(call.deadline());
            }
            if (write.status() < 0) {
                throw failure(write);
            }
            call.decode(write.status(), write.index(), null);
            return write.index();
        }
    }

    /** Never throws: the call is completed exactly once, here if the engine has not accepted it. */
    private void submitAsync(final Call<?> call) {
        LocalWrite write = null;
        try {
            try (WriteSlots.Slot slot = slots.take()) {
                ((Call.Command)call.request).encode(slot.encoder);
                write = newAsyncWrite(call, slot.encoder);
            }
            call.isSent = true;
            if (call.atLimit == Call.AtLimit.EXCEED) {
                writer.writeBeyondWindow(write);
            } else if (!writer.writeAsync(write)) {
                call.fail(call.deadline.failure());
            }
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            if (!call.isDone && (write == null || !write.isAccepted())) {
                call.fail(ex);
            }
        }
    }

    private LocalWrite newAsyncWrite(final Call<?> call, final CommandEncoder encoder) {
        final int length = encoder.length();
        final byte[] command = encoder.takeCommand(LocalWrite.REPLY_BYTES_MAX);
        final Consumer<LocalWrite> listener = done -> complete(call, done, done.length() == 0 ? null : replies.wrap(done.buffer(), 0, done.length()));
        return new LocalWrite(new UnsafeBuffer(command), readers, listener).prepare(length).until(call.deadline);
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
    private KeyValueException failure(final LocalWrite write) {
        final int status = write.status();
        return status == ReplyStatus.NO_SPACE ? new KeyValueException(status, readers.explainNoSpace()) : new KeyValueException(status);
    }
}
