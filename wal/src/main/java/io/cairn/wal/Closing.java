package io.cairn.wal;

/** Runs a series of cleanup steps and continues after a step fails, so that one failure does not leak a lock or a mapping. */
final class Closing implements AutoCloseable {
    /** The first failure, or null. Later ones are attached to it as suppressed exceptions. */
    private RuntimeException firstFailure;

    /** Runs one cleanup step. If it throws, the exception is saved for {@link #close()}. */
    void step(final Runnable step) {
        try {
            step.run();
        } catch (final RuntimeException failure) {
            if (firstFailure == null) {
                firstFailure = failure;
            } else if (firstFailure != failure) {
                firstFailure.addSuppressed(failure);
            }
        }
    }

    /** Throws the first failure, if there was one, with the later ones attached as suppressed exceptions. */
    @Override
    public void close() {
        if (firstFailure != null) {
            throw firstFailure;
        }
    }
}
