package io.cairn.bench.cli;

/** Thrown if a benchmark cannot run or fails. The message is printed to the user as one line, and should state the problem and its remedy. */
public final class BenchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public BenchException(final String message) {
        super(message);
    }

    public BenchException(final String message, final Throwable cause) {
        super(message, cause);
    }
}
