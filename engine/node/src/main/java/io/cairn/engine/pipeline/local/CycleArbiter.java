package io.cairn.engine.pipeline.local;

import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.pipeline.signal.WakeupIdleStrategy;
import io.cairn.threads.VirtualThreads;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.Agent;

import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Decides which thread runs the duty cycle when application threads may run it. Thread-safe. This is the whole protocol:
 *
 * <ol>
 * <li><b>One runner.</b> A thread claims the cycle by compare-and-set, and keeps it during the fsync. Nobody waits for it, except to close the
 * engine. The runner takes the {@link WriterLock} for the steps before and after the fsync. A caller that only appends takes that lock alone.
 * <li><b>Who may run.</b> The engine's thread, and a platform thread with enough stack. A virtual thread takes neither the cycle nor the writer's
 * lock: it can lose its carrier at any park, yield or contended monitor, for as long as other virtual threads keep the carriers. Nor does a caller
 * with a deadline, which could not leave an fsync, a page miss or a fault in the mapped log.
 * <li><b>A waiting caller</b> runs cycles until its request is done. If it cannot, or a cycle finds no work, it signals and parks. Under group commit
 * it parks at once if other callers are waking up ({@link BlockedCallers}); the last of them runs the cycle, or signals. Its result
 * unparks it. Only the first few callers to wait also poll, so that the cost of waiting does not grow with their number.
 * <li><b>A signal</b> sets {@link #isWanted} and unparks the engine's thread, which clears the flag before its next cycle. If a caller is the runner,
 * the signal only sets the flag; that caller reads it after its cycle, and signals again if work remains. A signal from the runner or from the holder
 * of the writer's lock is ignored, because that thread does the work itself or signals afterwards.
 * <li><b>The engine's thread stands by</b> while callers run cycles and nobody signals, because it would stall them if it were preempted as the
 * runner. It parks for a millisecond at a time, or for four if a caller has applied its own write since the last park began. It runs again after a
 * park without any caller's cycle. So work that nobody has signalled waits for at most two parks after the last cycle: two milliseconds, or eight
 * while callers apply their writes. It polls only after a signal, and only until a caller runs a cycle or applies a write.
 * <li><b>Long parks.</b> On an idle node the engine's thread sleeps until the next timer. It sets {@link #isParkedLong} and then reads the timers,
 * whereas a caller changes the timers and then reads the flag. So a new timer is either seen or signalled.
 * </ol>
 */
public final class CycleArbiter {
    private static final long RUNNER = UnsafeApi.objectFieldOffset(CycleArbiter.class, "runner");
    private static final long STANDBY_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** The engine's park while callers apply their own writes, which leaves no work for it. Each wake-up takes the writer's lock from them. */
    private static final long UNNEEDED_NS = TimeUnit.MILLISECONDS.toNanos(4);
    /** The first pause of a thread that waits for something that does not signal: room, the throttle, or the end of a cycle. */
    private static final long RETRY_NS = TimeUnit.MICROSECONDS.toNanos(25);
    /** A waiting caller is normally unparked. This timeout covers an engine that fails while its thread is blocked. */
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** Longer, for a virtual thread and for a caller behind hundreds of others, because thousands may be waiting for their turn. */
    private static final long CROWDED_PARK_NS = TimeUnit.SECONDS.toNanos(1);

    private final Agent cycle;
    private final RequestPath path;
    private final EngineFailure failure;
    private final Wakeup wakeup;
    private final BlockedCallers blockedCallers;
    private final boolean commitsWaitForFsync;
    /** The number of threads in {@link #await}. */
    private final AtomicInteger waiterCount = new AtomicInteger();
    /** The thread that runs the cycle, or null. After {@link #close} it is the closing thread for good. */
    private volatile Thread runner;
    /** Null until the engine's thread starts, and in invoker mode. */
    private volatile Thread engineThread;
    /** True if the engine's thread was signalled and has not begun a cycle since. */
    private volatile boolean isWanted;
    /** True if a caller has begun a cycle since the engine's thread last began a cycle or a park. */
    private volatile boolean haveCallersRun;
    /** True during every park of the engine's thread that may outlast a new timer. */
    private volatile boolean isParkedLong;
    /** True while the engine's thread may spin and yield before it parks. Owner: that thread. */
    private boolean isPolling;

    /** What a caller waits for. Whoever completes it sets the result and then unparks the waiter, if there is one. */
    public interface Request {
        boolean isDone();

        void waiter(Thread thread);

        boolean hasDeadline();

        /** Returns the time until the deadline, or {@link Long#MAX_VALUE} if there is none. */
        long leftNs();
    }

    /** Carries requests into the cycle, and replies out of it. */
    public interface RequestPath {
        LocalWrites localWrites();

        /** Returns true if a request is unanswered or an entry is not yet applied. */
        boolean hasWorkLeft();

        /** Wakes the clients that have replies to read. */
        void signalReplies();
    }

    /** How a caller waits. The simulator overrides it, and so runs the same steps without threads. */
    public interface Scheduler {
        Scheduler THREADS = new Scheduler() { };

        default boolean givesUp() {
            return Thread.currentThread().isInterrupted();
        }

        default boolean triesCycle() {
            return true;
        }

        default void park(final long timeoutNs) {
            LockSupport.parkNanos(this, timeoutNs);
        }
    }

    /** @param blockedCallers null unless group commit waits for callers that are waking up. */
    public CycleArbiter(
        final Agent cycle, final RequestPath path, final EngineFailure failure, final Wakeup wakeup, final BlockedCallers blockedCallers,
        final boolean commitsWaitForFsync) {
        this.cycle = cycle;
        this.path = path;
        this.failure = failure;
        this.wakeup = wakeup;
        this.blockedCallers = blockedCallers;
        this.commitsWaitForFsync = commitsWaitForFsync;
    }

    /**
     * Waits until the request is done, its deadline has passed, the engine has failed, or the scheduler gives up.
     *
     * @param inFlight supplies the number of unanswered commands on the request's route.
     */
    public void await(final Request request, final IntSupplier inFlight, final Scheduler scheduler) {
        final boolean isVirtual = VirtualThreads.isCurrent();
        final boolean isCounted = blockedCallers != null && !isVirtual;
        request.waiter(Thread.currentThread());
        if (isCounted) {
            blockedCallers.enter();
        }
        final int place = waiterCount.incrementAndGet();
        try {
            long parkNs = isVirtual ? CROWDED_PARK_NS : firstParkNs(place);
            while (!request.isDone() && !failure.isFailed() && !scheduler.givesUp() && request.leftNs() > 0) {
                final boolean isLeftToOthers = !scheduler.triesCycle() || isCounted && blockedCallers.tryDefer(inFlight.getAsInt());
                if (!isLeftToOthers) {
                    if (!request.hasDeadline() && mayRunCycle() && run(cycle) > 0 || request.isDone()) {
                        continue;
                    }
                    wakeup.signal();
                }
                scheduler.park(Math.min(parkNs, request.leftNs()));
                parkNs = Math.max(parkNs, Math.min(PARK_MAX_NS, 2 * parkNs));
            }
        } finally {
            waiterCount.decrementAndGet();
            request.waiter(null);
            final boolean wereOthersDeferred = isCounted && blockedCallers.leave(inFlight.getAsInt());
            if (wereOthersDeferred || !request.isDone()) {
                wakeup.signal();
            }
        }
    }

    /** The timeout grows with the square of a caller's place among the waiters, so all of them together poll less than twice as often as one. */
    private long firstParkNs(final long place) {
        return Math.max(commitsWaitForFsync ? PARK_MAX_NS : 0, Math.min(CROWDED_PARK_NS, RETRY_NS * place * place));
    }

    /** Runs one cycle on a thread that polls for a reply, if it may. Returns the amount of work done. */
    public int tryRunCycle() {
        return mayRunCycle() ? run(cycle) : 0;
    }

    /** Returns true if the cycle is free and this thread may run it. A thread that may not signals instead. */
    private boolean mayRunCycle() {
        if (runner != null || failure.isFailed()) {
            return false;
        }
        final boolean mayRun = mayRunEngine();
        if (!mayRun) {
            wakeup.signal();
        }
        return mayRun;
    }

    /** Returns true if the current thread may take the cycle or the writer's lock. */
    public static boolean mayRunEngine() {
        return !VirtualThreads.isCurrent() && StackGuard.hasRoomForCycle();
    }

    /**
     * Runs one cycle of the agent on an application's thread, unless another thread is the runner. Returns the amount of work done. A pending
     * interrupt is cleared during the cycle, because it would fail file operations.
     */
    public int run(final Agent agent) {
        if (!tryClaim()) {
            return 0;
        }
        final boolean wasInterrupted = Thread.interrupted();
        try {
            if (!haveCallersRun) {
                haveCallersRun = true;
            }
            return agent.doWork();
        } catch (final Throwable ex) {
            failure.report(ex);
            return 0;
        } finally {
            runner = null;
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
            afterCaller(isWanted && path.hasWorkLeft());
            path.signalReplies();
        }
    }

    /** Signals, after a caller has released the cycle or the writer's lock, if the engine's thread must take over, see a new timer or stop. */
    public void afterCaller(final boolean isWorkLeft) {
        if (isWorkLeft || isParkedLong || failure.isFailed()) {
            wakeup.signal();
        }
    }

    private boolean tryClaim() {
        return runner == null && UnsafeApi.compareAndSetReference(this, RUNNER, null, Thread.currentThread());
    }

    /** Returns true if the current thread holds the cycle or the writer's lock. */
    public boolean isCurrentThreadInEngine() {
        return runner == Thread.currentThread() || path.localWrites().lock.isHeldByCurrentThread();
    }

    /** Records a signal. Returns true if the engine's thread must be unparked. */
    private boolean onSignal() {
        if (isCurrentThreadInEngine()) {
            return false;
        }
        // The engine's thread clears the flag before it looks for work, so after this fence it sees either the work or the flag.
        VarHandle.fullFence();
        if (!isWanted) {
            isWanted = true;
        }
        final Thread current = runner;
        return current == null || current == engineThread;
    }

    /**
     * Returns the agent of the engine's thread. Call it once, before any thread starts.
     *
     * @param timedCycle the cycle, wrapped so that it terminates the thread after a failure.
     * @param idle that thread's idle strategy, whose timeouts come from {@link #parkNs}.
     */
    public Agent engineAgent(final Agent timedCycle, final WakeupIdleStrategy idle) {
        wakeup.filter(this::onSignal);
        return new Agent() {
            @Override
            public void onStart() {
                engineThread = Thread.currentThread();
            }

            @Override
            public int doWork() throws Exception {
                final int work = runOnEngineThread(timedCycle, idle);
                if (!idle.parks()) {
                    forgetCallers();
                }
                return work;
            }

            @Override
            public void onClose() {
                close(timedCycle);
            }

            @Override
            public String roleName() {
                return timedCycle.roleName();
            }
        };
    }

    private int runOnEngineThread(final Agent timedCycle, final WakeupIdleStrategy idle) throws Exception {
        if (isParkedLong) {
            isParkedLong = false;
        }
        final boolean isSignalled = isWanted;
        final boolean standsBy = haveCallersRun && !isSignalled;
        final boolean keepsPolling = isPolling && !standsBy;
        isPolling = (isSignalled || keepsPolling) && !path.localWrites().areCallersApplying();
        final boolean isRunner = !standsBy && tryClaim();
        if (!isRunner || !isPolling) {
            idle.skipToPark();
        }
        if (!isRunner) {
            return 0;
        }
        try {
            if (isSignalled) {
                isWanted = false;
                haveCallersRun = false;
            }
            return timedCycle.doWork();
        } finally {
            runner = null;
        }
    }

    /** Returns the timeout of the park that the engine's thread begins now. {@code idlePark} supplies it while no caller is active. */
    public long parkNs(final LongSupplier idlePark) {
        isPolling = false;
        final boolean areCallersApplying = path.localWrites().areCallersApplying();
        if (areCallersApplying || haveCallersRun || runner != null) {
            forgetCallers();
            return areCallersApplying ? UNNEEDED_NS : STANDBY_NS;
        }
        isParkedLong = true;
        VarHandle.fullFence();
        final long parkNs = idlePark.getAsLong();
        isParkedLong = parkNs > STANDBY_NS;
        return parkNs;
    }

    private void forgetCallers() {
        haveCallersRun = false;
        path.localWrites().areCallersApplying(false);
    }

    /** Waits for the current cycle to end, keeps any other from starting, and closes the agent. */
    public void close(final Agent agent) {
        while (runner != Thread.currentThread() && !tryClaim()) {
            LockSupport.parkNanos(this, RETRY_NS);
        }
        agent.onClose();
    }
}
