package io.cairn.bench.workload;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import io.cairn.bench.load.CompilerTime;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.pause.CallSample;
import io.cairn.bench.pause.PauseDetector;
import io.cairn.bench.process.Threads;
import io.cairn.bench.report.Figures;
import io.cairn.bench.timeline.LatencyTrace;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Runs a workload once against a loaded store, with threads that time every call and validate every read. The measurement follows the warm-up without
 * a pause.
 *
 * <p>Without a rate, each thread runs a closed loop. With a rate, call {@code i} is due at {@code start + i / rate} on thread {@code i % threads}.
 * Its latency counts from that time, so a stall counts against every call that was due during it. Threads sleep until a call is due, because spinning
 * would take cores from the store and distort its measured CPU time.
 */
public final class WorkloadRunner {
    /** How long after the end of the measurement a thread continues to make overdue calls. */
    static final long CATCH_UP_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long TIMEOUT_SECONDS = 120;
    /** Longest single sleep, so that a thread notices another thread's failure within this time. */
    private static final long SLEEP_NS_MAX = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int UNSENT_STEPS_MAX = 10_000;
    private static final int UNSENT_SAMPLED_MAX = 100;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final OperatingSystemMXBean SYSTEM = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    private final SharedStore store;
    private final Workload workload;
    private final int threads;
    private final NanoClock clock;
    private final LongConsumer sleep;
    private final Function<SplittableRandom, IntSupplier> choosers;
    private final CountDownLatch ready;
    private final KeyNumbers numbers;
    private final Caller[] callers;
    private final List<Thread> running = new ArrayList<>();
    private final CompilerTime compilers = new CompilerTime();
    private final LongAdder scheduledCalls = new LongAdder();
    private final LongAdder scheduledBytes = new LongAdder();
    private final CountDownLatch warmedUp = new CountDownLatch(1);
    private final CountDownLatch started = new CountDownLatch(1);
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private volatile boolean isStopped;
    private long childrenBeforeNs;
    private boolean detectsPauses = true;
    /** Watches from the end of the warm-up on. */
    private PauseDetector detector;
    /** Written before the {@link #started} latch is released, which publishes it to the caller threads. */
    private long startNs;
    private long endNs;
    /** Written by caller thread 0 after its warm-up, and read after that thread has been joined. */
    private long sampledNs;
    private long processorBeforeNs;
    private long compilerBeforeNs;

    WorkloadRunner(final SharedStore store, final Workload workload, final int threads, final NanoClock clock, final LongConsumer sleep) {
        this.store = store;
        this.workload = workload;
        this.threads = threads;
        this.clock = clock;
        this.sleep = sleep;
        choosers = KeyChooser.perThread(workload.distribution(), workload.keys());
        ready = new CountDownLatch(threads + workload.writers());
        callers = new Caller[threads + workload.writers()];
        numbers = KeyNumbers.fromStore(store, workload);
    }

    /**
     * Runs the warm-up and the measurement.
     *
     * @param threads the number of threads that run the mix.
     * @param seeds the source of each thread's random seed.
     * @throws IllegalStateException if a call fails, returns a wrong result or hangs.
     */
    public static WorkloadOutcome run(final SharedStore store, final Workload workload, final int threads, final SplittableRandom seeds)
        throws InterruptedException {
        return start(store, workload, threads, seeds).finish();
    }

    /** Like {@link #run}, but returns when the warm-up is over. The same thread must then call {@link #finish} or {@link #stop}. */
    public static WorkloadRunner start(final SharedStore store, final Workload workload, final int threads, final SplittableRandom seeds)
        throws InterruptedException {
        return start(store, workload, threads, seeds, true);
    }

    /** Starts with or without the pause detector, whose thread wakes every millisecond. */
    public static WorkloadRunner start(
        final SharedStore store, final Workload workload, final int threads, final SplittableRandom seeds, final boolean detectsPauses)
        throws InterruptedException {
        final WorkloadRunner runner = new WorkloadRunner(store, workload, threads, SystemNanoClock.INSTANCE, LockSupport::parkNanos);
        runner.detectsPauses = detectsPauses;
        return runner.start(seeds);
    }

    WorkloadRunner start(final SplittableRandom seeds) throws InterruptedException {
        childrenBeforeNs = compilers.childrenNs();
        try {
            for (int i = 0; i < callers.length; i++) {
                final int index = i;
                final long seed = seeds.nextLong();
                running.add(Threads.startDaemon("workload-caller-" + i, () -> callers[index] = call(index, seed)));
            }
            if (!ready.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                failure.compareAndSet(null, new TimeoutException("a thread was not ready within " + TIMEOUT_SECONDS + " s"));
            }
            sampleProcessor();
            startNs = clock.nanoTime() + workload.warmUpNs();
            endNs = startNs + workload.durationNs();
            started.countDown();
            if (!warmedUp.await(workload.warmUpNs() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS), TimeUnit.NANOSECONDS)) {
                failure.compareAndSet(null, new TimeoutException("a call did not return within " + TIMEOUT_SECONDS + " s"));
            }
        } catch (final InterruptedException | OutOfMemoryError ex) {
            abort(ex);
            throw ex;
        }
        detector = PauseDetector.startIf(detectsPauses);
        return this;
    }

    /** Stops the caller threads before a failure is rethrown, because the store is about to be closed. */
    private void abort(final Throwable cause) throws InterruptedException {
        failure.compareAndSet(null, cause);
        started.countDown();
        join(0);
    }

    /** Returns the number of calls made so far at a fixed rate, and throws if one has failed. */
    public long calls() {
        requireSuccess();
        return scheduledCalls.sum();
    }

    /** Returns the total length of the keys and values of the puts among the {@link #calls}. */
    public long bytesPut() {
        requireSuccess();
        return scheduledBytes.sum();
    }

    private void requireSuccess() {
        if (failure.get() != null) {
            throw new IllegalStateException("a call failed: " + failure.get(), failure.get());
        }
    }

    private boolean isFinished() {
        return isStopped || failure.get() != null;
    }

    /** Ends the measurement early, and then acts like {@link #finish}. Calls that are overdue are left out. */
    public WorkloadOutcome stop() throws InterruptedException {
        isStopped = true;
        running.forEach(LockSupport::unpark);
        return finish();
    }

    /**
     * Waits for the end of the measurement.
     *
     * @throws IllegalStateException if a call failed, returned a wrong result or hangs.
     */
    public WorkloadOutcome finish() throws InterruptedException {
        try {
            join(isFinished() ? 0 : workload.durationNs());
        } catch (final InterruptedException ex) {
            abort(ex);
            throw ex;
        } finally {
            detector.close();
        }
        requireSuccess();
        final long processorNs = SYSTEM.getProcessCpuTime() - processorBeforeNs;
        final long elapsedNs = clock.nanoTime() - sampledNs;
        final WorkloadOutcome outcome = new WorkloadOutcome(workload, threads, isStopped ? elapsedNs : workload.durationNs());
        outcome.processorNs = processorNs;
        // The compilers of member processes are read only before and after the load, so their time includes the warm-up.
        final double recordedShare = (double) elapsedNs / Math.max(1, elapsedNs + workload.warmUpNs());
        outcome.compilerNs = CompilerTime.ownNs() - compilerBeforeNs + (long) (recordedShare * (compilers.childrenNs() - childrenBeforeNs));
        outcome.elapsedNs = elapsedNs;
        outcome.pauses = detector.stop();
        Stream.of(callers).forEach(caller -> caller.addTo(outcome));
        return outcome;
    }

    private void join(final long expectedNs) throws InterruptedException {
        final long deadlineNs = System.nanoTime() + expectedNs + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        for (final Thread thread : running) {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNs - System.nanoTime());
            if (thread.isAlive()) {
                final IllegalStateException timeout = new IllegalStateException("a call did not return within " + TIMEOUT_SECONDS + " s");
                failure.compareAndSet(null, timeout);
                throw timeout;
            }
        }
    }

    /** The body of a caller thread. Returns its measurements, or null if it failed. */
    private Caller call(final int index, final long seed) {
        try (SharedStore.Client client = store.newClient()) {
            final Caller caller = new Caller(index, seed, client);
            ready.countDown();
            // No timeout is needed, because the controlling thread always releases the latch after its own bounded wait.
            started.await();
            if (failure.get() == null) {
                caller.run();
            }
            return caller;
        } catch (final Exception | Error ex) {
            failure.compareAndSet(null, ex);
            ready.countDown();
            return null;
        } finally {
            if (index == 0) {
                warmedUp.countDown();
            }
        }
    }

    private void sampleProcessor() {
        processorBeforeNs = SYSTEM.getProcessCpuTime();
        compilerBeforeNs = CompilerTime.ownNs();
        sampledNs = clock.nanoTime();
    }

    /** The state of one caller thread, created and used only by that thread. */
    private final class Caller {
        private final int index;
        private final boolean isWriter;
        private final Mix mix;
        private final WorkloadCalls calls;
        private final SplittableRandom random;
        private final Tally[] tallies = new Tally[Mix.Operation.values().length];
        private final Histogram timerDelays = new Histogram(LatencyRecorder.HIGHEST_NS, 2);
        private final LatencyTrace trace = new LatencyTrace();
        private final CallSample sample = new CallSample(callers.length);
        private long allocatedBytes;
        private boolean isMissed;

        Caller(final int index, final long seed, final SharedStore.Client client) {
            this.index = index;
            isWriter = index >= threads;
            mix = isWriter ? Mix.parse(Figures.name(workload.writersCall())) : workload.mix();
            random = new SplittableRandom(seed);
            calls = new WorkloadCalls(workload, client, numbers, choosers.apply(random), random.nextLong(), index, threads);
            if (isWriter && workload.hasSeparateWriterKeys()) {
                calls.useOwnKeys();
            }
            mix.operations().forEach(each -> tallies[each.ordinal()] = new Tally());
        }

        void run() throws Exception {
            final boolean isPaced = workload.rate() > 0 && !isWriter;
            if (isPaced) {
                // The warm-up has its own schedule, so that the measurement does not inherit the backlog of a cold JVM.
                callOnSchedule(startNs - workload.warmUpNs(), workload.warmUpNs(), startNs);
            } else if (workload.warmUpNs() > 0) {
                callUntil(startNs);
            }
            if (index == 0) {
                sampleProcessor();
                warmedUp.countDown();
            }
            final long before = THREADS.getCurrentThreadAllocatedBytes();
            if (isPaced) {
                recordUnsent(callOnSchedule(startNs, workload.durationNs(), endNs + CATCH_UP_NS));
                sleepUntil(endNs);
            } else {
                callUntil(endNs);
            }
            allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - before;
            calls.finish();
        }

        private void callUntil(final long deadlineNs) throws Exception {
            long nowNs;
            do {
                prepare();
                final long beforeNs = clock.nanoTime();
                nowNs = execute();
                if (nowNs - startNs >= 0) {
                    record(beforeNs, nowNs);
                }
            } while (nowNs - deadlineNs < 0 && !isFinished());
        }

        /**
         * Makes this thread's scheduled calls for one phase, starting none after the deadline. Returns the number of the first call that it did not
         * make.
         */
        private long callOnSchedule(final long originNs, final long lengthNs, final long deadlineNs) throws Exception {
            long call = index;
            for (long nowNs = originNs; offsetNs(call) < lengthNs && nowNs - deadlineNs < 0; call += threads) {
                final long dueNs = originNs + offsetNs(call);
                prepare();
                final long delayNs = sleepUntil(dueNs);
                if (isFinished()) {
                    break;
                }
                nowNs = execute();
                scheduledCalls.increment();
                scheduledBytes.add(calls.putBytes());
                if (dueNs - startNs >= 0) {
                    record(dueNs, nowNs);
                    if (delayNs >= 0) {
                        timerDelays.recordValue(Math.min(delayNs, LatencyRecorder.HIGHEST_NS));
                    }
                }
            }
            return call;
        }

        private long offsetNs(final long call) {
            return (long) (call * 1e9 / workload.rate());
        }

        /**
         * Sleeps until the given time and returns how late the thread woke. The result is negative if the time had already passed or the run failed.
         */
        private long sleepUntil(final long timeNs) {
            long earlyNs = timeNs - clock.nanoTime();
            if (earlyNs <= 0) {
                return -1;
            }
            while (earlyNs > 0 && !isFinished()) {
                sleep.accept(Math.min(earlyNs, SLEEP_NS_MAX));
                earlyNs = timeNs - clock.nanoTime();
            }
            return -earlyNs;
        }

        /** Records each call that was never made with the time that it has waited so far. Omitting these calls would flatter an overloaded store. */
        private void recordUnsent(final long firstCall) {
            final long nowNs = clock.nanoTime();
            final long due = (long) Math.ceil((double) workload.durationNs() * workload.rate() / 1e9);
            final long unsent = isFinished() ? 0 : (due - firstCall + threads - 1) / threads;
            final long step = 1 + unsent / UNSENT_STEPS_MAX;
            for (long i = 0; i < unsent; i += step) {
                final long dueNs = startNs + offsetNs(firstCall + i * threads);
                final long waitNs = Math.max(0, nowNs - dueNs);
                final int operation = mix.draw(random).ordinal();
                final long count = Math.min(step, unsent - i);
                tallies[operation].recordUnsent(waitNs, count);
                for (long each = 0; each < Math.min(count, UNSENT_SAMPLED_MAX); each++) {
                    sample.record(operation, dueNs, waitNs);
                }
            }
        }

        private void prepare() {
            calls.prepare(mix.draw(random));
        }

        /** Makes the prepared call, validates its result, and returns the completion time. */
        private long execute() throws Exception {
            isMissed = !calls.execute();
            return clock.nanoTime();
        }

        private void record(final long fromNs, final long toNs) {
            final Tally tally = tallies[calls.operation().ordinal()];
            tally.record(toNs - fromNs, toNs - endNs < 0);
            tally.missed += isMissed ? 1 : 0;
            tally.rowsAsked += calls.rowsAsked();
            tally.rowsFound += calls.rowsFound();
            trace.record(calls.operation().traced, fromNs, toNs);
            sample.record(isWriter ? WorkloadOutcome.WRITERS_SERIES : calls.operation().ordinal(), fromNs, toNs - fromNs);
        }

        void addTo(final WorkloadOutcome outcome) {
            outcome.samples.add(sample);
            if (isWriter) {
                outcome.writerPuts.add(tallies[workload.writersCall().ordinal()]);
            } else {
                outcome.tallies.forEach((each, tally) -> tally.add(tallies[each.ordinal()]));
                outcome.timerDelays.add(timerDelays);
                outcome.traces.add(trace);
                outcome.allocatedBytes += allocatedBytes;
            }
        }
    }
}
