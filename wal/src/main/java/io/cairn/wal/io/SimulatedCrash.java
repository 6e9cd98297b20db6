package io.cairn.wal.io;

/**
 * Signals that the simulated machine has lost power. It is thrown by the operation at which the power failed and by all later ones. It is an
 * {@link Error}, so that the code under test does not handle it as a disk failure.
 */
public final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the error for a power loss.
     *
     * @param operation the number of the operation that did not take place.
     */
    public SimulatedCrash(final long operation) {
        super("simulated power loss at operation " + operation, null, false, false);
    }
}
