package io.cairn.bench.torture;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Checks that the clients which live through the whole run make progress while a majority is healthy. Owned by the thread that controls the run. */
final class ProgressCheck {
    private static final long TIMEOUT_S = 60;
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int MEMBERS_MIN = 3;

    /** A client or watch that is never restarted. Any thread may call these methods. */
    interface Survivor {
        String name();

        /** Returns a number that grows with every success. */
        long successCount();

        /** Returns what ended it prematurely, or null. */
        Throwable failure();
    }

    private final TortureCluster cluster;
    private final Operator operator;
    private final List<Survivor> survivors;
    private boolean canLoseOne;
    private int duringFaultCount;

    ProgressCheck(final TortureCluster cluster, final Operator operator, final List<Survivor> survivors) {
        this.cluster = cluster;
        this.operator = operator;
        this.survivors = survivors;
    }

    /** Notes whether a majority stays healthy if one member fails now. It may not, while members still recover from the previous fault. */
    void beforeFault() {
        canLoseOne = cluster.members().size() >= MEMBERS_MIN && operator.isHealthy();
    }

    /** Requires progress while a fault of one member lasts, if all the others are healthy. Only the first call after {@link #beforeFault} checks. */
    void checkDuringSingleFault(final String fault) {
        if (canLoseOne) {
            requireProgress("during a fault of one member (" + fault + ")");
            duringFaultCount++;
        }
        canLoseOne = false;
    }

    /** Records that the current fault may affect a majority. */
    void onWiderFault() {
        canLoseOne = false;
    }

    /** Waits until every survivor has had two more successes, because the first may have been under way already. */
    void requireProgress(final String when) {
        final long startNs = System.nanoTime();
        for (final Survivor survivor : survivors) {
            final long before = survivor.successCount();
            while (survivor.successCount() < before + 2) {
                if (survivor.failure() != null) {
                    throw new IllegalStateException(survivor.name() + " ended " + when + ": " + survivor.failure());
                }
                if (System.nanoTime() - startNs > TimeUnit.SECONDS.toNanos(TIMEOUT_S)) {
                    throw new IllegalStateException(
                        survivor.name() + " made no progress for " + TIMEOUT_S + " s " + when + "; " + operator.describe());
                }
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    /** Returns how many times progress was verified while a fault lasted. */
    int duringFaultCount() {
        return duringFaultCount;
    }
}
