package io.cairn.bench.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs short-lived external programs. */
public final class Programs {
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);

    /** The exit code and output of a program. */
    public record Output(int exitCode, String text) {
    }

    private Programs() {
    }

    /** Runs a program and discards its output. Returns false if it is missing, fails or times out, or if the caller is interrupted. */
    public static boolean succeeds(final Duration timeout, final List<String> command) {
        try {
            return await(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start(), timeout) == 0;
        } catch (final IOException ex) {
            return false;
        }
    }

    /** Runs a program and returns its standard output and error on one line. Throws with that text if the program fails. */
    public static String require(final String... command) throws IOException {
        final Output output = read(new ProcessBuilder(command).redirectErrorStream(true));
        final String text = output.text.strip().replaceAll("\\s+", " ");
        if (output.exitCode != 0) {
            throw new IOException(text.isEmpty() ? command[0] + " failed" : text);
        }
        return text;
    }

    /** Runs a program to its end. */
    public static Output read(final ProcessBuilder program) throws IOException {
        final Process process = program.start();
        final String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Output(await(process, EXIT_TIMEOUT), text);
    }

    /** Returns the exit code. If the timeout elapses or the caller is interrupted, kills the process and throws. */
    public static int await(final Process process, final Duration timeout) throws IOException {
        try {
            if (process.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                return process.exitValue();
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
        process.destroyForcibly();
        throw new IOException(Thread.currentThread().isInterrupted() ? "interrupted" : "a process did not end within " + timeout.toSeconds() + " s");
    }
}
