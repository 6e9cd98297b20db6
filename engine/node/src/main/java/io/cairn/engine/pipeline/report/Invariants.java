package io.cairn.engine.pipeline.report;

/**
 * Checks that are always on, and stop the node before it acknowledges or stores something wrong. They detect bugs in the engine: no message, request
 * or damaged file may be able to fail one. A check that passes allocates nothing.
 *
 * <p>A failed check throws an {@link AssertionError}. The agents recover from some runtime exceptions, such as those of a damaged page, but an error
 * always reaches {@link EngineFailure}.
 */
public final class Invariants {
    private Invariants() {
    }

    /**
     * Checks that a value does not exceed its limit.
     *
     * @param violation says what is wrong if it does; a constant, so that nothing is allocated.
     */
    public static void checkAtMost(final long value, final long limit, final String violation) {
        if (value > limit) {
            throw broken(violation, value, " > ", limit);
        }
    }

    /** Like {@link #checkAtMost}, for a value that must equal the expected one. */
    public static void checkEqual(final long value, final long expected, final String violation) {
        if (value != expected) {
            throw broken(violation, value, " instead of ", expected);
        }
    }

    private static AssertionError broken(final String violation, final long value, final String relation, final long bound) {
        return new AssertionError(
            "pipeline invariant broken: " + violation + " (" + value + relation + bound + "); this is a bug: keep the data directory and report it");
    }
}
