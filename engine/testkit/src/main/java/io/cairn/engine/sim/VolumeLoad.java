package io.cairn.engine.sim;

import java.util.SplittableRandom;

/**
 * The shape of a {@link VolumeFiller}'s load, drawn from the seed.
 *
 * @param largeBytes the value length of a large row.
 * @param smallBytes the value length of every second row. Small rows between large ones dirty many pages with little log.
 * @param rowsPerBatch the most rows in one command.
 * @param window the most commands in flight.
 * @param viewMeanNs the mean time for which a view is held open on the leader; 0 for none.
 * @param updateBatches how many full batches of updates are made while the data does not grow.
 */
record VolumeLoad(int largeBytes, int smallBytes, int rowsPerBatch, int window, long viewMeanNs, int updateBatches) {
    /** The values of a batch stay below this, so that it fits in a record. */
    static final int BATCH_BYTES_MAX = 3_800;

    /** What a row takes in a batch besides its value. */
    static final int ROW_OVERHEAD_BYTES = 32;

    private static final int SMALL_BYTES = 16;

    static VolumeLoad draw(final SplittableRandom random) {
        final int largeBytes = pickOne(random, 330, 440, 440, 900, 1_500);
        return new VolumeLoad(
            largeBytes,
            random.nextInt(3) == 0 ? largeBytes : SMALL_BYTES,
            pickOne(random, 4, 7, 16, 48),
            pickOne(random, 4, 4, 16, 16),
            pickOne(random, 0, 0, 30, 150) * Timeline.MS,
            20 + random.nextInt(100));
    }

    private static int pickOne(final SplittableRandom random, final int... choices) {
        return choices[random.nextInt(choices.length)];
    }

    int valueBytes(final int row) {
        return row % 2 == 0 ? largeBytes : smallBytes;
    }
}
