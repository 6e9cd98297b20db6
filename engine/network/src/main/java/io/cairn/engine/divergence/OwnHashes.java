package io.cairn.engine.divergence;

/**
 * The effect hashes that this member has computed. The Applier writes them and the Sequencer reads them. Each holds the lock only a few times per
 * second, to copy a few numbers.
 */
public final class OwnHashes {
    private final RangeHashes hashes = new RangeHashes(RangeHashes.HISTORY);
    private volatile long firstUnmarkedIndex;
    private volatile long agreedMarkIndex;
    private volatile boolean isActive;

    /** Records that this member hashes the effects of its machine. */
    public void activate() {
        isActive = true;
    }

    public boolean isActive() {
        return isActive;
    }

    synchronized void add(final RangeHash hash) {
        hashes.add().set(hash);
        firstUnmarkedIndex = 0;
    }

    void onFirstEffect(final long index) {
        firstUnmarkedIndex = index;
    }

    /** Returns the first entry after the last applied mark that had an effect, or 0 if none had. */
    public long firstUnmarkedIndex() {
        return firstUnmarkedIndex;
    }

    /** Returns the index of the newest mark entry whose majority hash this member has applied from the log. */
    public long agreedMarkIndex() {
        return agreedMarkIndex;
    }

    /** Copies the newest hashes into {@code target}, up to its capacity. */
    public synchronized void copyTo(final RangeHashes target) {
        target.set(hashes);
    }

    /**
     * Compares this member's hash with a majority's hash from the log. Called by the Applier.
     *
     * @return a description of the range of entries that differs, or null if the hashes agree or cannot be compared.
     */
    public synchronized String compare(final RangeHash majority) {
        agreedMarkIndex = Math.max(agreedMarkIndex, majority.markIndex);
        final RangeHash own = hashes.find(majority);
        return own != null && own.contradicts(majority) ? own.rangeWith(majority) : null;
    }
}
