package io.cairn.snapshot.cache;

/**
 * Divides the shared part of a {@link FrameBudget} by weighted max-min fairness: a pool that asks for less than its weight's part gets what it asks
 * for, and the others divide the rest. It reads and writes only the shares' fields, and allocates nothing.
 *
 * <p>A pool is overdrawn if it cannot evict down to its part, because of pages that are changed or pinned, or a stuck read. It keeps that part as its
 * capacity, which makes it snapshot. The others divide what it really leaves, but at least a quarter of the whole.
 */
final class BudgetSplit {
    private static final int ROUNDS_MAX = 8;

    private BudgetSplit() {
    }

    /** Sets {@link CacheShare#grantedBytes} and {@link CacheShare#partIfBusyBytes} of each share. */
    static void divide(final CacheShare[] shares, final long totalBytes, final long floorBytes) {
        fill(shares, totalBytes, floorBytes);
        long lockedBytes = 0;
        double weights = 0;
        for (final CacheShare share : shares) {
            share.isOverdrawn = share.lockedBytes > Math.max(share.grantedBytes, floorBytes);
            lockedBytes += share.isOverdrawn ? share.lockedBytes : 0;
            weights += share.isOverdrawn ? 0 : share.weight;
        }
        for (final CacheShare share : shares) {
            final long leftBytes = totalBytes - lockedBytes + (share.isOverdrawn ? share.lockedBytes : 0);
            share.partIfBusyBytes = (long)(leftBytes / (1 + weights - (share.isOverdrawn ? 0 : share.weight)));
        }
        if (lockedBytes > 0) {
            fill(shares, Math.max(totalBytes / 4, totalBytes - lockedBytes), floorBytes);
        }
    }

    private static void fill(final CacheShare[] shares, final long totalBytes, final long floorBytes) {
        long leftBytes = totalBytes;
        for (final CacheShare share : shares) {
            if (!share.isOverdrawn) {
                share.grantedBytes = Math.min(share.demandBytes, floorBytes);
                leftBytes -= share.grantedBytes;
            }
        }
        for (int round = 0; round < ROUNDS_MAX && leftBytes > shares.length; round++) {
            final double weights = weightOfUnsatisfied(shares);
            if (weights == 0) {
                offer(shares, leftBytes);
                return;
            }
            leftBytes -= grant(shares, leftBytes / weights);
        }
    }

    private static boolean isUnsatisfied(final CacheShare share) {
        return !share.isOverdrawn && share.grantedBytes < share.demandBytes;
    }

    private static double weightOfUnsatisfied(final CacheShare[] shares) {
        double weights = 0;
        for (final CacheShare share : shares) {
            weights += isUnsatisfied(share) ? share.weight : 0;
        }
        return weights;
    }

    private static long grant(final CacheShare[] shares, final double bytesPerWeight) {
        long sum = 0;
        for (final CacheShare share : shares) {
            if (isUnsatisfied(share)) {
                final long bytes = Math.min(share.demandBytes - share.grantedBytes, (long)(bytesPerWeight * share.weight));
                share.grantedBytes += bytes;
                sum += bytes;
            }
        }
        return sum;
    }

    /**
     * Offers what nobody asks for to the pools that grow, and an equal part to each of the others, which may begin to. That promises some of it
     * twice, but the budget is divided again before a pool has taken more than a step.
     */
    private static void offer(final CacheShare[] shares, final long spareBytes) {
        double takenBytes = 1;
        for (final CacheShare share : shares) {
            takenBytes += share.isOverdrawn ? 0 : share.takenBytes;
        }
        for (final CacheShare share : shares) {
            share.grantedBytes += share.isOverdrawn ? 0 : (long)(spareBytes * Math.max(1.0 / shares.length, share.takenBytes / takenBytes));
        }
    }
}
