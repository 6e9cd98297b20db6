package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The methods that end the commands' help. Only this module has all commands on its class path. */
final class MethodHelpTest {
    private static final int WIDTH = 120;
    private static final String EXAMPLE = "    cairn-bench ";

    @ParameterizedTest
    @ValueSource(strings = {"core/src/main/resources/io/cairn/bench/cli", "src/main/resources/io/cairn/bench/peers/cli"})
    void shouldEndTheHelpWithTheMethodAsItIsWritten(final String directory) throws IOException {
        for (final Path file : methods(directory)) {
            final String command = file.getFileName().toString().replace(".txt", "");
            final String method = Files.readString(file);
            assertTrue(help(command, "--help").endsWith("\n\n" + method), command);
            assertEquals(help(command, "--help"), help("help", command));
            method.lines().forEach(line -> assertTrue(line.length() <= WIDTH && line.matches("[ -~]*"), "too long, or not ASCII: " + line));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"core/src/main/resources/io/cairn/bench/cli", "src/main/resources/io/cairn/bench/peers/cli"})
    void shouldParseEveryExample(final String directory) throws IOException {
        for (final Path file : methods(directory)) {
            Files.readString(file).replace("\\\n", "").lines().filter(line -> line.startsWith(EXAMPLE))
                .forEach(line -> CommandLines.create().parseArgs(line.substring(EXAMPLE.length()).split(" +")));
        }
    }

    @Test
    void shouldKeepTheCommandsOwnFooter() {
        final String help = help("run", "--help");
        assertTrue(help.substring(0, help.indexOf("\nMethod:")).contains("mix = get 90%, put 9%"), help);
    }

    @Test
    void shouldShowTheMethodUnderAnAlias() {
        assertEquals(help("peers", "--help"), help("streams", "--help"));
    }

    @Test
    void shouldAddNothingToACommandWithoutAMethod() {
        final CommandLine.Help wal = new CommandLine.Help(
            CommandLines.create().getSubcommands().get("wal").getCommandSpec(), CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
        assertTrue(help("wal", "--help").endsWith(wal.optionList().replace(System.lineSeparator(), "\n")));
    }

    private static List<Path> methods(final String directory) throws IOException {
        try (Stream<Path> files = Files.list(Path.of(directory))) {
            final List<Path> methods = files.toList();
            assertFalse(methods.isEmpty(), directory);
            return methods;
        }
    }

    private static String help(final String... args) {
        final StringWriter out = new StringWriter();
        final CommandLine commandLine = CommandLines.create().setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
        assertEquals(0, commandLine.setOut(new PrintWriter(out, true)).execute(args));
        return out.toString().replace(System.lineSeparator(), "\n");
    }
}
