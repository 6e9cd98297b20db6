package io.cairn.engine.versions;

import org.agrona.DirectBuffer;

/**
 * The state of one moment, wherever it is held. One thread.
 */
public interface Version extends AutoCloseable {
    /**
     * An answer of the state machine.
     *
     * @param body valid until the next query.
     */
    record Answer(int status, DirectBuffer body) {
    }

    /** Makes them. Any thread. */
    @FunctionalInterface
    interface Source {
        /**
         * @param leastIndex that it must include.
         * @return the newest state; closed by whoever asked.
         */
        Version open(long leastIndex);
    }

    /** @return last entry that it includes. */
    long index();

    /** Ask it. */
    Answer query(byte[] query);

    @Override
    void close();
}
