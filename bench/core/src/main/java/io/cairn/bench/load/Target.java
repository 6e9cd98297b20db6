package io.cairn.bench.load;

/**
 * The system under test, as seen by a load generator. It accepts operations without blocking and replies later, in any order.
 *
 * <p>Only the generator thread calls it. The generator tags each operation with a slot, a small integer that is unique among the operations in
 * flight. The reply returns the slot, so the generator can track operations in arrays instead of maps.
 */
public interface Target {
    /** Returned by {@link #submit} if the operation was accepted. */
    int ACCEPTED = 0;
    /** Returned by {@link #submit} if a queue is full. The generator retries the operation in a later duty cycle. */
    int BACK_PRESSURED = -1;

    /** Status of a successful operation. */
    int OK = 0;
    /** Status of a failed operation, such as a rejected command or a get of a missing key. */
    int FAILED = -1;

    /**
     * Submits one operation without blocking or allocating.
     *
     * @param operation a {@link LoadOperation} constant.
     * @param key the zero-based key number.
     * @param slot the tag that is passed back with the reply.
     * @return {@link #ACCEPTED} or {@link #BACK_PRESSURED}.
     */
    int submit(int operation, int key, int slot);

    /** Runs the target's duty cycle, delivers up to {@code limit} replies, and returns how many were delivered. */
    int poll(Completions completions, int limit);

    /** Receives replies on the generator thread. */
    interface Completions {
        /**
         * Called once for each reply.
         *
         * @param slot the slot that was passed to {@link Target#submit}.
         * @param status {@link Target#OK} or {@link Target#FAILED}.
         */
        void onCompletion(int slot, int status);
    }
}
