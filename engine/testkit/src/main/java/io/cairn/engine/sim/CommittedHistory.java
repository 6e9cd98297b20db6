package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import org.agrona.DirectBuffer;
import org.agrona.collections.Long2LongHashMap;

/**
 * Records a hash of every command that any member has committed, by log index. Committing a different command at the same index violates state
 * machine safety (Ongaro's dissertation, figure 3.2). Single-threaded.
 */
final class CommittedHistory implements ChangeStream.Handler {
    private static final long MISSING = Long.MIN_VALUE;

    private final Long2LongHashMap hashes = new Long2LongHashMap(MISSING);
    private int member;

    /**
     * Checks the commands that a member has committed since the last call. Returns false if the log was compacted past the stream's position, so the
     * caller must subscribe again.
     */
    boolean follow(final int id, final ChangeStream stream) {
        member = id;
        int count = stream.poll(this, 1_000);
        while (count > 0) {
            count = stream.poll(this, 1_000);
        }
        return count != ChangeStream.COMPACTED;
    }

    /** Members must also agree on the commands that have no effect, and on those that they have not applied yet. */
    @Override
    public boolean wantsEffectsOnly() {
        return false;
    }

    @Override
    public void onChange(
        final long index, final long term, final long timestampMs, final DirectBuffer command, final int offset, final int length) {
        long hash = term * 0x9E37_79B9_7F4A_7C15L + timestampMs;
        int i = 0;
        for (; i + Long.BYTES <= length; i += Long.BYTES) {
            hash = Long.rotateLeft((hash ^ command.getLong(offset + i)) * 0x9E37_79B9_7F4A_7C15L, Integer.SIZE);
        }
        for (; i < length; i++) {
            hash = (hash ^ command.getByte(offset + i)) * 0x100_0000_01B3L;
        }
        hash = hash == MISSING ? 0 : hash;
        final long before = hashes.putIfAbsent(index, hash);
        if (before != MISSING && before != hash) {
            throw new AssertionError("state machine safety: member " + member + " committed another command at index " + index +
                " (term " + term + ", log time " + timestampMs + ") than was committed there before");
        }
    }
}
