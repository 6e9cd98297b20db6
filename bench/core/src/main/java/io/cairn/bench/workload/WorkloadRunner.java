package io.cairn.bench.workload;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import io.cairn.bench.load.CompilerTime;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.timeline.LatencyTrace;
import io.cairn.engine.client.KeyValueTable.Row;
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
    private static final Mix PUTS = Mix.parse("put");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final OperatingSystemMXBean SYSTEM = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    private final SharedStore store;
    private final Workload workload;
    private final int threads;
    private final NanoClock clock;
    private final LongConsumer sleep;
    private final Function<SplittableRandom, IntSupplier> choosers;
    private final CountDownLatch ready;
    private final CountDownLatch started = new CountDownLatch(1);
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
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
        return new WorkloadRunner(store, workload, threads, SystemNanoClock.INSTANCE, LockSupport::parkNanos).run(seeds);
    }

    WorkloadOutcome run(final SplittableRandom seeds) throws InterruptedException {
        final Caller[] callers = new Caller[threads + workload.writers()];
        final List<Thread> running = new ArrayList<>();
        final CompilerTime compilers = new CompilerTime();
        final long childrenBeforeNs = compilers.childrenNs();
        try {
            for (int i = 0; i < callers.length; i++) {
                final int index = i;
                final long seed = seeds.nextLong();
                final Thread thread = new Thread(() -> callers[index] = call(index, seed), "workload-caller-" + i);
                thread.setDaemon(true);
                thread.start();
                running.add(thread);
            }
            if (!ready.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                failure.compareAndSet(null, new TimeoutException("a thread was not ready within " + TIMEOUT_SECONDS + " s"));
            }
            sampleProcessor();
            startNs = clock.nanoTime() + workload.warmUpNs();
            endNs = startNs + workload.durationNs();
            started.countDown();
            join(running, workload.warmUpNs() + workload.durationNs());
        } catch (final InterruptedException | OutOfMemoryError ex) {
            // Stop the caller threads before rethrowing, because the store is about to be closed.
            failure.compareAndSet(null, ex);
            started.countDown();
            join(running, 0);
            throw ex;
        }
        if (failure.get() != null) {
            throw new IllegalStateException("a call failed: " + failure.get(), failure.get());
        }
        final long processorNs = SYSTEM.getProcessCpuTime() - processorBeforeNs;
        final long elapsedNs = clock.nanoTime() - sampledNs;
        final WorkloadOutcome outcome = new WorkloadOutcome(workload, threads);
        outcome.processorNs = processorNs;
        // The compilers of member processes are read only before and after the load, so their time includes the warm-up.
        final double recordedShare = (double) elapsedNs / Math.max(1, elapsedNs + workload.warmUpNs());
        outcome.compilerNs = CompilerTime.ownNs() - compilerBeforeNs + (long) (recordedShare * (compilers.childrenNs() - childrenBeforeNs));
        outcome.elapsedNs = elapsedNs;
        Stream.of(callers).forEach(caller -> caller.addTo(outcome));
        return outcome;
    }

    private void join(final List<Thread> running, final long expectedNs) throws InterruptedException {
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
        private final SharedStore.Client client;
        private final SplittableRandom random;
        private final ServiceData data;
        private final IntSupplier chooser;
        private final Tally[] tallies = new Tally[Mix.Operation.values().length];
        private final Histogram timerDelays = new Histogram(LatencyRecorder.HIGHEST_NS, 2);
        private final LatencyTrace trace = new LatencyTrace();
        private long allocatedBytes;
        // The operation of the next call. The following fields hold its arguments.
        private Mix.Operation operation;
        private int number;
        private byte[] key;
        private byte[] value;

        Caller(final int index, final long seed, final SharedStore.Client client) {
            this.index = index;
            this.client = client;
            isWriter = index >= threads;
            mix = isWriter ? PUTS : workload.mix();
            random = new SplittableRandom(seed);
            data = workload.newData(random.nextLong());
            chooser = choosers.apply(random);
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
            }
            final long before = THREADS.getCurrentThreadAllocatedBytes();
            if (isPaced) {
                recordUnsent(callOnSchedule(startNs, workload.durationNs(), endNs + CATCH_UP_NS));
                sleepUntil(endNs);
            } else {
                callUntil(endNs);
            }
            allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - before;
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
            } while (nowNs - deadlineNs < 0 && failure.get() == null);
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
                if (failure.get() != null) {
                    break;
                }
                nowNs = execute();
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
            while (earlyNs > 0 && failure.get() == null) {
                sleep.accept(Math.min(earlyNs, SLEEP_NS_MAX));
                earlyNs = timeNs - clock.nanoTime();
            }
            return -earlyNs;
        }

        /** Records each call that was never made with the time that it has waited so far. Omitting these calls would flatter an overloaded store. */
        private void recordUnsent(final long firstCall) {
            final long nowNs = clock.nanoTime();
            final long calls = (long) Math.ceil((double) workload.durationNs() * workload.rate() / 1e9);
            final long unsent = failure.get() != null ? 0 : (calls - firstCall + threads - 1) / threads;
            final long step = 1 + unsent / UNSENT_STEPS_MAX;
            for (long i = 0; i < unsent; i += step) {
                final long waitNs = Math.max(0, nowNs - startNs - offsetNs(firstCall + i * threads));
                tallies[mix.draw(random).ordinal()].recordUnsent(waitNs, Math.min(step, unsent - i));
            }
        }

        private void prepare() {
            number = chooser.getAsInt();
            key = data.key(number);
            operation = mix.draw(random);
            value = operation == Mix.Operation.PUT ? data.value(number) : null;
        }

        /** Makes the prepared call, validates its result, and returns the completion time. */
        private long execute() throws Exception {
            if (operation == Mix.Operation.PUT) {
                client.put(key, value);
            } else if (operation == Mix.Operation.SCAN) {
                final List<Row> rows = client.scan(key, workload.scanRows());
                data.check(number, rows.isEmpty() ? null : rows.get(0).value());
            } else {
                data.check(number, client.get(key));
            }
            return clock.nanoTime();
        }

        private void record(final long fromNs, final long toNs) {
            tallies[operation.ordinal()].record(toNs - fromNs, toNs - endNs < 0);
            trace.record(operation.traced, fromNs, toNs);
        }

        void addTo(final WorkloadOutcome outcome) {
            if (isWriter) {
                outcome.writerPuts.add(tallies[Mix.Operation.PUT.ordinal()]);
            } else {
                outcome.tallies.forEach((each, tally) -> tally.add(tallies[each.ordinal()]));
                outcome.timerDelays.add(timerDelays);
                outcome.traces.add(trace);
                outcome.allocatedBytes += allocatedBytes;
            }
        }
    }
}
