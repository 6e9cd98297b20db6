package io.cairn.engine.pipeline.link;

/**
 * Which of the newest entries changed nothing when they were applied: a condition did not hold, a command came again, a session had expired. The log
 * does not say it, so it is known of what was applied since the start, and of the last {@value #WINDOW} entries.
 *
 * <p>Writer: the Applier, before it answers a command. Nothing is kept until the first such entry, and a
 * bit for each entry from then on.
 */
public final class Outcomes {
    /** Twice as many entries have a bit, so that nobody reads one that is being used again. */
    static final int WINDOW = 1 << 21;

    private static final int WORDS = WINDOW * 2 / Long.SIZE;
    private static final int WORD_SHIFT = 6;

    private final Position latest = new Position(0);
    private long[] idle;
    private volatile long firstKnown;

    Outcomes(final long appliedIndex) {
        begin(appliedIndex);
    }

    /**
     * Applier: the state is another one.
     *
     * @param appliedIndex of its last entry.
     */
    public void begin(final long appliedIndex) {
        idle = null;
        firstKnown = appliedIndex + 1;
        latest.set(appliedIndex);
    }

    /**
     * Applier: the next entry is applied.
     *
     * @param index      of it.
     * @param tookEffect whether it changed something.
     */
    public void record(final long index, final boolean tookEffect) {
        if (idle != null || !tookEffect) {
            note(index, tookEffect);
        }
        latest.set(index);
    }

    /** @return the last entry that was recorded; nobody has had the answer to a later one. Any thread. */
    public long lastIndex() {
        return latest.get();
    }

    private void note(final long index, final boolean tookEffect) {
        if (idle == null) {
            idle = new long[WORDS];
        }
        final int word = (int)(index >>> WORD_SHIFT) & WORDS - 1;
        if ((index & Long.SIZE - 1) == 0) {
            idle[word] = 0;
        }
        if (!tookEffect) {
            idle[word] |= 1L << index;
        }
    }

    /**
     * Any thread, of an entry up to {@link #lastIndex}.
     *
     * @param index of it.
     * @return false where it is known to have changed nothing.
     */
    public boolean mayHaveTakenEffect(final long index) {
        final long[] known = idle;
        return known == null || index < firstKnown || latest.get() - index > WINDOW ||
            (known[(int)(index >>> WORD_SHIFT) & WORDS - 1] & 1L << index) == 0;
    }
}
