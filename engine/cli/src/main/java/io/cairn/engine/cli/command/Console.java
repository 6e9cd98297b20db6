package io.cairn.engine.cli.command;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;

/**
 * The standard streams of a command, and its signal state. Only {@link #interruption()} may be used from other threads.
 *
 * <p>A failed write to standard output is recorded instead of thrown. At the end of the run, a closed pipe is ignored, whereas lost output, such as
 * on a full disk, is reported as a failure.
 */
public final class Console {
    private final InputStream in;
    private final Sink bytes;
    private final PrintWriter out;
    private final PrintWriter err;
    private final Progress progress;
    private final Interruption interruption = new Interruption();
    private final boolean isOutTerminal;
    private volatile boolean hasFailed;

    /** For a standard output that is no terminal. */
    public Console(final InputStream in, final OutputStream out, final OutputStream err, final boolean isErrTerminal) {
        this(in, out, err, false, isErrTerminal);
    }

    public Console(final InputStream in, final OutputStream out, final OutputStream err, final boolean isOutTerminal, final boolean isErrTerminal) {
        this.in = in;
        this.isOutTerminal = isOutTerminal;
        this.bytes = new Sink(out);
        this.progress = new Progress(err, isErrTerminal);
        this.out = new PrintWriter(progress.clearingBefore(bytes), false, StandardCharsets.UTF_8);
        this.err = new PrintWriter(progress.clearingBefore(err), true, StandardCharsets.UTF_8);
    }

    /** An output stream that records its first write failure and discards all later output. */
    private static final class Sink extends OutputStream {
        private final OutputStream target;
        private IOException failure;

        private Sink(final OutputStream target) {
            this.target = target;
        }

        @Override
        public void write(final int value) {
            write(new byte[] {(byte)value}, 0, 1);
        }

        @Override
        public void write(final byte[] source, final int offset, final int length) {
            if (failure == null) {
                try {
                    target.write(source, offset, length);
                } catch (final IOException ex) {
                    failure = ex;
                }
            }
        }

        @Override
        public void flush() {
            if (failure == null) {
                try {
                    target.flush();
                } catch (final IOException ex) {
                    failure = ex;
                }
            }
        }
    }

    /** Returns standard input. */
    public InputStream in() {
        return in;
    }

    /** Returns standard output as a byte stream for binary keys and values, after flushing any pending text. The caller must flush the stream. */
    public OutputStream bytes() {
        out.flush();
        return bytes;
    }

    /** Returns standard output, which is reserved for the command's result. */
    public PrintWriter out() {
        return out;
    }

    /** Returns true if a person reads standard output, and false for a file or a pipe. */
    public boolean isOutTerminal() {
        return isOutTerminal;
    }

    /** Returns standard error, which is used for failures, warnings and progress. */
    public PrintWriter err() {
        return err;
    }

    /** Returns the progress line. Text on standard output or standard error erases it, but {@link #bytes()} does not. */
    public Progress progress() {
        return progress;
    }

    /** Prints one line of output and flushes it. */
    public void printLine(final String line) {
        out.println(line);
        out.flush();
    }

    /** Prints and flushes the bytes of a buffer, and empties it. */
    public void printBytes(final ByteArrayOutputStream buffer) {
        try {
            buffer.writeTo(bytes());
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
        bytes.flush();
        buffer.reset();
    }

    /** Returns true if a write to standard output has failed, for example on a closed pipe or a full disk. Further output is discarded. */
    public boolean hasOutputFailed() {
        return bytes.failure != null;
    }

    /** Returns the error message of the failed write to standard output, or null if no write has failed. */
    public String outputError() {
        return bytes.failure == null ? null : String.valueOf(bytes.failure.getMessage());
    }

    /** Returns true if a write to standard output failed because the reader closed the pipe. */
    public boolean isPipeClosed() {
        return bytes.failure != null && outputError().equals(closedPipeError());
    }

    /** Java gives no error number, and the text depends on the user's language. This obtains it by writing to a closed pipe. */
    private static String closedPipeError() {
        try {
            final Pipe pipe = Pipe.open();
            pipe.source().close();
            try (Pipe.SinkChannel sink = pipe.sink()) {
                sink.write(ByteBuffer.allocate(1));
                return null;
            }
        } catch (final IOException ex) {
            return ex.getMessage();
        }
    }

    /** Prints the error line that accompanies a non-zero exit code. */
    public void printError(final String message) {
        hasFailed = true;
        err.println("cairn: " + ErrorMessages.oneLine(message));
        err.flush();
    }

    public void warn(final String warning) {
        err.println("cairn: warning: " + ErrorMessages.oneLine(warning));
    }

    /** Returns true if an error line was already printed. */
    public boolean hasFailed() {
        return hasFailed;
    }

    /** Returns the object through which the command learns of SIGINT and SIGTERM. */
    public Interruption interruption() {
        return interruption;
    }
}
