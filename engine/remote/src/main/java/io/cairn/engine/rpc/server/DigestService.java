package io.cairn.engine.rpc.server;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.fsm.ReadView;
import io.cairn.threads.Threads;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongBiFunction;

/**
 * Computes a digest of the latest state for a remote client, one request at a time, on a low-priority thread. The request is one byte that says
 * whether to include system tables. The reply is a byte that says whether this member is the leader, the index and the digest. An empty reply means
 * "try again". Thread-safe.
 */
public final class DigestService {
    static final int REQUEST_LENGTH = 1;

    private final Supplier<ReadView> views;
    private final ToLongBiFunction<ReadView, Boolean> digests;
    private final BooleanSupplier isLeader;
    private final AtomicBoolean isBusy = new AtomicBoolean();

    /**
     * @param views opens a view of the latest state; null in invoker mode, where only the application's thread may wait for a view.
     * @param digests hashes a view, with or without system tables.
     */
    public DigestService(final Supplier<ReadView> views, final ToLongBiFunction<ReadView, Boolean> digests, final BooleanSupplier isLeader) {
        this.digests = digests;
        this.views = views;
        this.isLeader = isLeader;
    }

    void submit(final boolean includeSystem, final Consumer<byte[]> answer) {
        if (views == null || !isBusy.compareAndSet(false, true)) {
            answer.accept(new byte[0]);
            return;
        }
        try {
            final Thread thread = Threads.daemon(() -> answer.accept(digest(includeSystem)), "cairn-digest");
            thread.setPriority(Thread.MIN_PRIORITY);
            thread.start();
        } catch (final OutOfMemoryError noThread) {
            isBusy.set(false);
            answer.accept(new byte[0]);
        }
    }

    private byte[] digest(final boolean includeSystem) {
        final boolean leads = isLeader.getAsBoolean();
        try (ReadView view = views.get()) {
            return ByteBuffer.allocate(AdminFrames.DIGEST_ANSWER_LENGTH).order(ByteOrder.LITTLE_ENDIAN)
                .put((byte)(leads ? 1 : 0)).putLong(view.index()).putLong(digests.applyAsLong(view, includeSystem)).array();
        } catch (final EngineException ex) {
            // The engine is closing.
            return new byte[0];
        } finally {
            isBusy.set(false);
        }
    }
}
