package io.cairn.bench.torture;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Threads;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Draws the victims and durations of faults from the run's seed, and counts the faults. Not thread-safe. */
final class FaultSchedule {
    private static final long QUIET_MIN_MS = 200;
    private static final long FAULT_MIN_MS = 50;
    private static final long SHORT_MAX_MS = 3_000;

    /** The end of the run does not shorten a fault to less than this, so that the members can still notice it. */
    private static final long LATE_FAULT_MS = 1_000;

    /** Upper bound of a long fault, chosen to exceed Aeron's ten-second timeouts. */
    private static final long LONG_MAX_MS = 20_000;
    private static final int LONG_ONE_IN = 4;
    private static final int SECOND_FAULT_ONE_IN = 3;
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final SplittableRandom random;
    private final BooleanSupplier isFinished;
    private final Map<String, Integer> counts = new LinkedHashMap<>();

    /** @param isFinished returns true once fault injection should stop, which also ends a random wait. */
    FaultSchedule(final long seed, final BooleanSupplier isFinished) {
        random = new SplittableRandom(seed);
        this.isFinished = isFinished;
    }

    SplittableRandom random() {
        return random;
    }

    boolean isFinished() {
        return isFinished.getAsBoolean();
    }

    /** Draws whether a second fault joins the current one. */
    boolean addsSecondFault() {
        return random.nextInt(SECOND_FAULT_ONE_IN) == 0;
    }

    List<MemberProcess> victims(final List<MemberProcess> members, final int count) {
        final List<MemberProcess> left = new ArrayList<>(members);
        final List<MemberProcess> victims = new ArrayList<>();
        while (victims.size() < count) {
            victims.add(left.remove(random.nextInt(left.size())));
        }
        return victims;
    }

    void waitBetweenFaults() {
        waitFor(random.nextLong(QUIET_MIN_MS, SHORT_MAX_MS));
    }

    void waitShort() {
        waitFor(random.nextLong(FAULT_MIN_MS, SHORT_MAX_MS));
    }

    void waitLong() {
        final long durationMs = random.nextLong(FAULT_MIN_MS, random.nextInt(LONG_ONE_IN) == 0 ? LONG_MAX_MS : SHORT_MAX_MS);
        final long certainMs = Math.min(durationMs, LATE_FAULT_MS);
        Threads.sleep(TimeUnit.MILLISECONDS.toNanos(certainMs));
        waitFor(durationMs - certainMs);
    }

    private void waitFor(final long durationMs) {
        Threads.await(TimeUnit.MILLISECONDS.toNanos(durationMs), POLL_NS, isFinished);
    }

    void count(final String fault) {
        counts.merge(fault, 1, Integer::sum);
    }

    /** Returns how often each fault was injected. The map is not a copy. */
    Map<String, Integer> counts() {
        return counts;
    }
}
