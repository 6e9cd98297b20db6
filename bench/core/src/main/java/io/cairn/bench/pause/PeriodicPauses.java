package io.cairn.bench.pause;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Recognises a CPU quota that cannot be seen from here, such as one on the host of a virtual machine. A quota stops every thread until its period
 * ends, so its pauses end a whole number of periods apart. Linux's default period is 100 ms.
 *
 * <p>A store can be as regular. But it can make a sleeping thread late only by a collection, or by keeping the processors busy. So wake-ups with a
 * collection never count, and the time that a thread waited for a processor is no evidence.
 */
final class PeriodicPauses {
    private static final long PERIOD_NS = 100_000_000;
    private static final long TOLERANCE_NS = 500_000;
    private static final long LENGTH_NS_MIN = 1_000_000;
    /** A pause is in step if two of its nearest neighbours are. Only near ones are compared, because the host's clock may drift. */
    private static final int NEIGHBOURS_EACH_SIDE = 4;
    private static final int NEIGHBOURS_IN_STEP_MIN = 2;
    private static final int IN_STEP_MIN = 5;

    private PeriodicPauses() {
    }

    /** Returns the pauses in order, or none unless a third of the unexplained late wake-ups are in step. */
    static List<Pause> find(final List<LateWakeUp> wakeUps) {
        final long[] unexplainedEnds = wakeUps.stream().filter(PeriodicPauses::isUnexplained).mapToLong(LateWakeUp::readyNs).toArray();
        final NavigableSet<Long> periodEnds = inStep(unexplainedEnds);
        final List<Pause> pauses = new ArrayList<>();
        if (periodEnds.size() >= Math.max(IN_STEP_MIN, unexplainedEnds.length / 3)) {
            wakeUps.stream().filter(wakeUp -> !wakeUp.hasCollection()).map(wakeUp -> pauseWithin(wakeUp, periodEnds)).filter(Objects::nonNull)
                .forEach(pauses::add);
        }
        return pauses;
    }

    private static boolean isUnexplained(final LateWakeUp wakeUp) {
        return !wakeUp.hasCollection() && wakeUp.queuedNs() >= 0 && wakeUp.readyNs() - wakeUp.dueNs() >= LENGTH_NS_MIN;
    }

    private static NavigableSet<Long> inStep(final long[] ends) {
        final NavigableSet<Long> found = new TreeSet<>();
        for (int i = 0; i < ends.length; i++) {
            int count = 0;
            for (int j = Math.max(0, i - NEIGHBOURS_EACH_SIDE); j <= Math.min(ends.length - 1, i + NEIGHBOURS_EACH_SIDE); j++) {
                count += j != i && Math.abs(nearestInStep(ends[j], ends[i]) - ends[i]) <= TOLERANCE_NS ? 1 : 0;
            }
            if (count >= NEIGHBOURS_IN_STEP_MIN) {
                found.add(ends[i]);
            }
        }
        return found;
    }

    /** Returns null unless the thread was late at the end of a period. It may have been waiting for a processor when the pause began. */
    private static Pause pauseWithin(final LateWakeUp wakeUp, final NavigableSet<Long> periodEnds) {
        final long knownEndNs = Objects.requireNonNullElse(periodEnds.floor(wakeUp.wokeNs()), periodEnds.first());
        final long periodEndNs = nearestInStep(knownEndNs, wakeUp.wokeNs());
        final boolean coversEnd = periodEndNs - wakeUp.dueNs() >= LENGTH_NS_MIN && wakeUp.wokeNs() - periodEndNs >= -TOLERANCE_NS;
        // The pause began at some time during the sleep before.
        return coversEnd ? new Pause(wakeUp.dueNs() - PauseDetector.SLEEP_NS / 2, periodEndNs) : null;
    }

    /** Returns the time that is a whole number of periods from the first, and nearest to the second. */
    private static long nearestInStep(final long stepNs, final long timeNs) {
        return stepNs + Math.round((double) (timeNs - stepNs) / PERIOD_NS) * PERIOD_NS;
    }
}
