package io.cairn.bench.peers;

import io.cairn.bench.load.Target;

/**
 * Adapts a product with a blocking API to a load {@link Target}. Each operation runs on the generator thread when it is submitted, and its reply is
 * delivered in the same duty cycle.
 */
public final class CallTarget implements Target {
    private static final int NONE = -1;

    private final Call call;
    private int slot = NONE;
    private int status;

    public CallTarget(final Call call) {
        this.call = call;
    }

    /** One blocking operation on the product. */
    @FunctionalInterface
    public interface Call {
        /**
         * Runs the operation and returns true if it succeeded.
         *
         * @param operation a {@link io.cairn.bench.load.LoadOperation} constant.
         * @param key the zero-based key number.
         * @throws Exception if the product fails, which aborts the phase.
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
