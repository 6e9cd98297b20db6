package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.ReadBarrier;
import io.cairn.engine.pipeline.outcome.Outcomes;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.engine.versions.StreamVersions;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.ReadView;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Pins the state of an embedded engine, and tells its positions. Thread-safe. */
final class EngineVersions implements Version.Source {
    private static final long CONFIRM_S = 10;
    private static final long CATCH_UP_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long CATCH_UP_PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(100);
    /** A waiter is normally unparked. This timeout covers a close, a failure and an election. */
    private static final long SIGNALLED_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(2);

    private final Pipeline pipeline;
    private final NodeStorage storage;
    private final boolean isMember;
    private final boolean isInvoker;
    private volatile boolean isClosing;

    EngineVersions(final Pipeline pipeline, final NodeStorage storage, final boolean isMember) {
        this.storage = storage;
        this.pipeline = pipeline;
        this.isMember = isMember;
        isInvoker = pipeline.threadingMode() == ThreadingMode.INVOKER;
    }

    /** Pins a state that includes {@code leastIndex}, which it normally does already. Times out if the member is partitioned. */
    @Override
    public Version open(final long leastIndex) {
        try {
            StoreGroup.beforeDirectRead();
            ReadView view = pipeline.readView();
            if (view.index() < leastIndex) {
                view.close();
                awaitApplied(leastIndex);
                view = pipeline.readView();
            }
            return ViewVersion.local(view).at(positionOf(view.index()));
        } catch (final EngineException ex) {
            throw pipeline.isOpen() ? ex : new KeyValueException(ReplyStatus.CLOSED);
        }
    }

    @Override
    public Version.Source forStream(final StreamRead read) {
        return leastIndex -> streams().add(pinForStream(() -> open(leastIndex)), read);
    }

    /** A view does not hold the rows of a machine with storage of its own. It only shows that the state is whole and recent enough. */
    private Version pinForStream(final Supplier<Version> views) {
        final NodeState state = storage.state();
        if (!(state.machine() instanceof StreamVersions machine)) {
            return views.get();
        }
        try (Version view = views.get()) {
            if (state != storage.state()) {
                throw new EngineException("this node has just loaded a snapshot: try again");
            }
            return machine.pinForStream(view.index());
        }
    }

    @Override
    public void closeStreams() {
        streams().close();
    }

    /** Returns the versions of this node's streams, embedded and remote. */
    RevocableVersions streams() {
        return pipeline.positions().streams.versions;
    }

    /** Opens a view for the application. Unless it may be stale, a member first waits until it has every acknowledged write. */
    ReadView view(final boolean isStaleAllowed) {
        pipeline.checkRunning();
        if (pipeline.isOnAgentsThread()) {
            throw new EngineException("a read view waits for the engine, so a thread of the engine cannot open one; open it on another thread");
        }
        StoreGroup.beforeDirectRead();
        if (isMember && !isStaleAllowed) {
            awaitAcknowledgedWrites();
        }
        return pipeline.readView();
    }

    private void awaitAcknowledgedWrites() {
        final long startNs = System.nanoTime();
        final long index = ReadBarrier.readIndex(pipeline, () -> {
            checkConfirming(startNs);
            pause();
        });
        while (pipeline.appliedIndex() < index) {
            checkConfirming(startNs);
            pauseUntilApplied(index);
        }
    }

    private void checkConfirming(final long startNs) {
        pipeline.checkRunning();
        if (System.nanoTime() - startNs > TimeUnit.SECONDS.toNanos(CONFIRM_S)) {
            throw new EngineException("this member could not confirm within " + CONFIRM_S + " s that it has every acknowledged write (it has " +
                "applied entry " + pipeline.appliedIndex() + "); check cairn cluster status, or accept an older state with staleReadView()");
        }
    }

    /** In invoker mode only a stream gets a version, because it cannot begin again like the other reads, and gives way to writers. */
    Version openForRemoteClient(final boolean isStream) {
        if (isInvoker && !isStream) {
            throw new EngineException("this member is driven by its application, and holds no state for clients of other processes");
        }
        return isStream ? pinForStream(this::openWithoutDriving) : openWithoutDriving();
    }

    private Version openWithoutDriving() {
        final ReadView view = pipeline.readViewWithoutDriving(() -> !isInvoker || !isClosing);
        return new ViewVersion(view).at(positionOf(view.index()));
    }

    /** Ends the waits for a duty cycle, which the application runs no more once it closes the engine. */
    void onClosing() {
        isClosing = true;
    }

    private void awaitApplied(final long index) {
        final long startNs = System.nanoTime();
        while (pipeline.appliedIndex() < index) {
            if (!pipeline.isOpen() || System.nanoTime() - startNs > CATCH_UP_NS) {
                throw new KeyValueException(pipeline.isOpen() ? ReplyStatus.UNAVAILABLE : ReplyStatus.CLOSED);
            }
            pauseUntilApplied(index);
        }
    }

    /** The end of the Applier's batch ends this pause. If the entry is in the current batch, that signal may just have been missed. */
    private void pauseUntilApplied(final long index) {
        final Outcomes outcomes = pipeline.positions().outcomes;
        if (isInvoker) {
            pause();
        } else if (outcomes.lastIndex() < index) {
            outcomes.await(index, SIGNALLED_PAUSE_NS);
        } else if (pipeline.appliedIndex() < index) {
            outcomes.await(Long.MAX_VALUE, CATCH_UP_PAUSE_NS);
        }
    }

    private void pause() {
        if (!isInvoker || pipeline.doWork() == 0) {
            LockSupport.parkNanos(isInvoker ? CATCH_UP_PAUSE_NS : SIGNALLED_PAUSE_NS);
        }
    }

    /** The last outcome covers every reply so far, but is recorded before reads see its entry. So this waits for the end of the Applier's batch. */
    StreamPosition current() {
        final long index = pipeline.positions().outcomes.lastIndex();
        awaitApplied(index);
        return requirePositionOf(index);
    }

    @Override
    public StreamPosition positionOf(final long index) {
        final long historyId = pipeline.positions().historyId();
        final long term = pipeline.positions().appliedTerms.termOf(index);
        final boolean isTermKnown = term != 0 || index == 0;
        return historyId != 0 && isTermKnown ? new StreamPosition(historyId, index, term) : null;
    }

    StreamPosition requirePositionOf(final long index) {
        final StreamPosition position = positionOf(index);
        if (position == null) {
            throw new KeyValueException(
                ReplyStatus.UNAVAILABLE, "this node does not know the position of entry " + index + "; read again once it has joined its cluster");
        }
        return position;
    }
}
