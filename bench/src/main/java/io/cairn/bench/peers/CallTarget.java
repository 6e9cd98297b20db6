package io.cairn.bench.peers;

import io.cairn.bench.load.Target;

/**
 * A product whose calls return when the operation is done, as a target of load: each operation runs on the generator's thread when it is submitted,
 * and is answered in the same duty cycle.
 */
public final class CallTarget implements Target {
    private static final int NONE = -1;

    private final Call call;
    private int slot = NONE;
    private int status;

    /** Wraps a product. */
    public CallTarget(final Call call) {
        this.call = call;
    }

    /** One operation from beginning to end. */
    @FunctionalInterface
    public interface Call {
        /**
         * Does it.
         *
         * @param operation one of {@link io.cairn.bench.load.LoadOperation}.
         * @param key       number of the key, from 0.
         * @throws Exception if there was none.
         */
        boolean run(int operation, int key) throws Exception;
    }

    @Override
    public int submit(final int operation, final int key, final int slotOfOperation) {
        if (slot != NONE) {
            return BACK_PRESSURED;
        }
        try {
            status = call.run(operation, key) ? OK : FAILED;
        } catch (final RuntimeException ex) {
            throw ex;
        } catch (final Exception ex) {
            throw new IllegalStateException(ex.getMessage(), ex);
        }
        slot = slotOfOperation;
        return ACCEPTED;
    }

    @Override
    public int poll(final Completions completions, final int limit) {
        if (slot == NONE) {
            return 0;
        }
        final int answered = slot;
        slot = NONE;
        completions.onCompletion(answered, status);
        return 1;
    }
}
