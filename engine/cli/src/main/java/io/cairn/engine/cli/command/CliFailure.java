package io.cairn.engine.cli.command;

/** Thrown when a command fails. Its message is printed as one line to standard error, and the exit code is 1. */
public final class CliFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param message one line that tells the user what is wrong and how to fix it. */
    public CliFailure(final String message) {
        super(message);
    }

    public CliFailure(final String message, final Throwable cause) {
        super(message, cause);
    }
}
