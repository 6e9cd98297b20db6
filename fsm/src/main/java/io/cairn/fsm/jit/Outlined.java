package io.cairn.fsm.jit;

/**
 * A step that HotSpot compiles on its own instead of inlining it into its callers.
 * <p>
 * Left alone, C2 inlines the whole write path into a few methods that take half a second each to compile, and compiles them again whenever a branch
 * is taken for the first time. Until then the path runs about ten times slower. A library can set neither compiler flags nor the JDK's own
 * annotation, so such steps are called through one method that is too long to be inlined. A call costs a few nanoseconds.
 * <p>
 * Keep instances in fields, so that no lambda is linked in the middle of a change, where a caller's stack may be short.
 *
 * @param <T> what the step works on.
 */
@FunctionalInterface
public interface Outlined<T> {
    /** Does the work. Call it through {@link #call}. */
    long run(T target, int argument);

    /** @return the result of the step. */
    static <T> long call(final Outlined<T> step, final T target, final int argument) {
        if (step == null) {
            // Makes this method longer than -XX:FreqInlineSize, which is 325 bytes.
            final long[] padding = {
                2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2,
                2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2};
            throw new NullPointerException("step");
        }
        return step.run(target, argument);
    }
}
