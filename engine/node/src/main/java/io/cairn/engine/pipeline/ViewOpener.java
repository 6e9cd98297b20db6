package io.cairn.engine.pipeline;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.WriterLock;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.jit.StackProbe;
import io.cairn.threads.Threads;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Pins the current state on its caller's thread. Thread-safe.
 *
 * <p>That needs no other thread, unless an entry is being applied: the caller then spins briefly, and parks until the end of that entry. Buffered
 * puts must first enter their trees. In the mode {@code callers} the reader does that itself, under the writer's lock, which is free during an fsync.
 */
final class ViewOpener {
    /** A few microseconds: the duration of a write or two. */
    private static final int SPINS = 200;
    /** A parked reader is normally woken. This timeout covers a lost wake-up, a failure and a close. */
    private static final long PARK_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Pipeline pipeline;
    private final NodeStorage storage;
    private final ApplierRequests requests;
    private final DutyCycle cycle;
    private final CycleArbiter arbiter;
    private final boolean isMember;

    ViewOpener(
        final Pipeline pipeline, final NodeStorage storage, final ApplierRequests requests, final DutyCycle cycle, final CycleArbiter arbiter,
        final boolean isMember) {
        this.pipeline = pipeline;
        this.storage = storage;
        this.requests = requests;
        this.cycle = cycle;
        this.arbiter = arbiter;
        this.isMember = isMember;
    }

    /** See {@link Pipeline#readView}. If the state is replaced meanwhile, it begins again with the new one. */
    ReadView open() {
        // In invoker mode, log time advances only while the application runs the engine.
        pipeline.doWork();
        return open(true, () -> true);
    }

    /** See {@link Pipeline#readViewWithoutDriving}. */
    ReadView open(final boolean mayDrive, final BooleanSupplier mayWait) {
        StackProbe.require(1, ThreadLocalRandom.current().nextInt());
        while (pipeline.isOpen() && mayWait.getAsBoolean()) {
            final NodeState state = storage.state();
            try (ReadViews.Request request = state.views().request()) {
                final ReadView view = await(state, request, mayDrive, mayWait);
                if (view != null) {
                    return view;
                }
            }
        }
        pipeline.checkRunning();
        throw new EngineException("the engine is closed: no state can be viewed any more");
    }

    private ReadView await(final NodeState state, final ReadViews.Request request, final boolean mayDrive, final BooleanSupplier mayWait) {
        ReadView view = poll(state, request);
        for (int spins = 0; view == null && pipeline.isOpen() && mayWait.getAsBoolean() && state == storage.state(); ) {
            if (isMember && pipeline.positions().rebuiltIndex.get() >= 0) {
                throw new EngineException("this member is rebuilding its state after a damaged page: try again, or ask another member");
            }
            if (spins++ < SPINS) {
                spin(request, spins == 1, mayDrive);
                view = poll(state, request);
            } else {
                view = park(state, request, mayDrive);
            }
        }
        return view;
    }

    /** A state with a damaged page is about to be replaced, so its readers wait for the next. */
    private static ReadView poll(final NodeState state, final ReadViews.Request request) {
        return state.tables().arena().memory().isDamaged() ? null : request.poll();
    }

    private void spin(final ReadViews.Request request, final boolean isFirst, final boolean mayDrive) {
        if (request.needsApplier() && !tryServe(mayDrive) && isFirst) {
            requests.wakeup().signal();
        }
        Thread.onSpinWait();
    }

    private ReadView park(final NodeState state, final ReadViews.Request request, final boolean mayDrive) {
        requests.views().add();
        try {
            if (!tryServe(mayDrive)) {
                requests.wakeup().signal();
            }
            final ReadView view = poll(state, request);
            if (view == null) {
                parkUninterruptibly();
            }
            return view;
        } finally {
            requests.views().remove();
        }
    }

    /** A pending interrupt would turn the wait into a busy loop. */
    private void parkUninterruptibly() {
        final boolean wasInterrupted = Thread.interrupted();
        LockSupport.parkNanos(this, PARK_NS);
        Threads.keepInterrupt(wasInterrupted);
    }

    /** Does the Applier's part on this thread, if the threading mode allows that and nobody else is doing the engine's work. */
    private boolean tryServe(final boolean mayDrive) {
        if (!pipeline.runsOnCallers()) {
            return mayDrive && pipeline.doWork() > 0;
        }
        final WriterLock lock = cycle.writes().lock;
        if (lock.isHeld() || !CycleArbiter.mayRunEngine() || !lock.tryLock()) {
            return false;
        }
        final boolean wasInterrupted = Thread.interrupted();
        try {
            if (!cycle.hasEnded()) {
                cycle.applier().tryServeViews();
            }
        } catch (final Throwable ex) {
            cycle.failure().report(ex);
        } finally {
            lock.unlock();
            Threads.keepInterrupt(wasInterrupted);
        }
        arbiter.afterCaller(storage.state().tables().arena().memory().isDamaged());
        return true;
    }
}
