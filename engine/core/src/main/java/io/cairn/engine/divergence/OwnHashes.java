package io.cairn.engine.divergence;

/**
 * The hashes that this member has computed. The Applier writes and the Sequencer reads; each takes the lock a few times a second, to copy some
 * numbers.
 */
public final class OwnHashes {
    private final RangeHashes hashes = new RangeHashes(RangeHashes.HISTORY);
    private volatile long unmarkedIndex;
    private volatile long settledMarkIndex;

    synchronized void add(final RangeHash hash) {
        hashes.add().set(hash);
        unmarkedIndex = 0;
    }

    void onFirstEffect(final long index) {
        unmarkedIndex = index;
    }

    /** @return the first entry after the last applied mark that had an effect; 0 if none had, so that no mark is needed. */
    public long unmarkedIndex() {
        return unmarkedIndex;
    }

    /** @return the newest mark for which a majority's hash was applied. */
    public long settledMarkIndex() {
        return settledMarkIndex;
    }

    /** Copies the newest hashes, as many as the target holds. */
    public synchronized void copyTo(final RangeHashes target) {
        target.set(hashes);
    }

    /**
     * Applier: the log says what a majority computed.
     *
     * @return the entries in which this member differs, for a message; null if it does not, or has not hashed them.
     */
    public synchronized String compare(final RangeHash majority) {
        settledMarkIndex = Math.max(settledMarkIndex, majority.markIndex);
        final RangeHash own = hashes.find(majority);
        return own != null && own.contradicts(majority) ? own.rangeWith(majority) : null;
    }
}
