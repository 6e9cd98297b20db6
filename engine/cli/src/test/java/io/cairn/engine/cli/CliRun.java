package io.cairn.engine.cli;

import io.cairn.engine.cli.command.Console;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * One run of the command line, with what it wrote.
 */
public final class CliRun {
    public final int code;
    public final String out;
    public final String err;
    public final byte[] outBytes;

    private CliRun(final int code, final byte[] out, final String err) {
        this.code = code;
        this.out = new String(out, StandardCharsets.UTF_8);
        this.outBytes = out;
        this.err = err;
    }

    public static CliRun of(final String... arguments) {
        return withInput("", arguments);
    }

    public static CliRun withInput(final String input, final String... arguments) {
        return withInput(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), arguments);
    }

    public static CliRun withInput(final InputStream in, final String... arguments) {
        return run(in, false, arguments);
    }

    /** Runs with a terminal as standard output. */
    public static CliRun onTerminal(final String... arguments) {
        return run(InputStream.nullInputStream(), true, arguments);
    }

    private static CliRun run(final InputStream in, final boolean isOutTerminal, final String... arguments) {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        final ByteArrayOutputStream err = new ByteArrayOutputStream();
        final int code = CairnCli.run(new Console(in, out, err, isOutTerminal, false), arguments);
        return new CliRun(code, out.toByteArray(), err.toString(StandardCharsets.UTF_8));
    }

    public static CliRun success(final String... arguments) {
        final CliRun run = of(arguments);
        assertEquals("", run.err);
        assertEquals(0, run.code);
        return run;
    }

    /** A load that succeeds shows its first and last row, and nothing else, on standard error. */
    public static CliRun loaded(final String... arguments) {
        final CliRun run = of(arguments);
        assertEquals(0, run.code, run.err);
        assertTrue(run.err.matches("loaded [^\\n]+\\R"), run.err);
        return run;
    }

    /** A run that fails says so in one line on standard error, and nothing on standard output. */
    public static String refusal(final int code, final String... arguments) {
        final CliRun run = of(arguments);
        assertEquals(code, run.code, run.err);
        assertEquals("", run.out);
        assertTrue(run.err.matches("cairn: [^\\n]+\\R"), run.err);
        return run.err.strip();
    }
}
