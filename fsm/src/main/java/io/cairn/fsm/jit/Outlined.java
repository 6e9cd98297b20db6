package io.cairn.fsm.jit;

/**
 * A function that HotSpot compiles separately instead of inlining it into its callers.
 *
 * <p>By default, C2 inlines the entire write path into a few methods that each take half a second to compile, and recompiles them whenever a branch
 * is taken for the first time. Until compilation finishes, the path runs about ten times slower. A library can use neither compiler flags nor the
 * JDK's internal {@code DontInline} annotation, so these functions are called through {@link #call}, which is too long to be inlined. Each call costs
 * a few nanoseconds.
 *
 * <p>Store instances in fields. Otherwise a lambda may be linked in the middle of a state change, on an application thread with little stack left.
 *
 * @param <T> the type of the object that the function operates on.
 */
@FunctionalInterface
public interface Outlined<T> {
    /** Runs the function. Invoke it through {@link #call} to prevent inlining. */
    long run(T target, int argument);

    /** Runs {@code step} without letting the JIT compiler inline it into the caller, and returns its result. */
    static <T> long call(final Outlined<T> step, final T target, final int argument) {
        if (step == null) {
            // This padding makes the method's bytecode longer than -XX:FreqInlineSize (325 bytes), so that it is never inlined.
            final long[] padding = {
                2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2,
                2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2};
            throw new NullPointerException("step");
        }
        return step.run(target, argument);
    }
}
