package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.engine.cli.CairnCli;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The commands that {@code cairn-bench} prints must run as they are printed. */
final class PrintedCommandsTest {
    private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");
    private static final int NODE_PORTS = 10;

    @TempDir
    private Path directory;

    private static Stream<CommandLine> withSubcommands(final CommandLine command) {
        return Stream.concat(Stream.of(command), command.getSubcommands().values().stream().flatMap(PrintedCommandsTest::withSubcommands));
    }

    private static List<String> words(final String line) {
        return WORD.matcher(line).results().map(word -> word.group(1) == null ? word.group() : word.group(1)).toList();
    }

    /** Returns the arguments of the command that follows the label and the program's name. */
    private static String printed(final String text, final String label, final String program) {
        return Pattern.compile(label + ": +" + program + " (.*)").matcher(text).results().findFirst().orElseThrow().group(1);
    }

    private static String run(final String line) {
        final StringWriter out = new StringWriter();
        final CommandLine commandLine = CommandLines.create().setOut(new PrintWriter(out, true)).setErr(new PrintWriter(out, true));
        assertEquals(0, commandLine.execute(words(line).toArray(String[]::new)), () -> line + '\n' + out);
        return out.toString();
    }

    private String tuneCommand(final String options) {
        return "tune " + options + " --profile small --only idle.sequencer --runs 2 --duration 5ms --rate 1000 --keys 100 --out '"
            + directory.resolve("my settings") + "' --data-dir '" + directory.resolve("my disk") + "'";
    }

    @Test
    void shouldAcceptBothSpellingsOfEveryWarmUpOption() {
        final List<OptionSpec> options = withSubcommands(CommandLines.create()).flatMap(command -> command.getCommandSpec().options().stream())
            .filter(option -> option.longestName().matches(".*warm-?up")).toList();

        assertFalse(options.isEmpty());
        for (final OptionSpec option : options) {
            final String prefix = option.longestName().replaceFirst("warm-?up", "");
            assertEquals(List.of(prefix + "warm-up", prefix + "warmup"), List.of(option.names()), option.command().name());
        }
    }

    @Test
    void shouldPrintTheHelpToWhichAHelpOrAnErrorRefers() {
        withSubcommands(CommandLines.create()).filter(command -> !"help".equals(command.getCommandName())).forEach(command -> {
            final String help = run(command.getCommandSpec().qualifiedName().substring("cairn-bench".length()) + " --help");
            Pattern.compile("cairn-bench ((?:[\\w-]+ )+--help)").matcher(help.replaceAll("\\s+", " ")).results().forEach(one -> run(one.group(1)));
        });
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({"--durability group, group", "tail-fsync --threads 2 --durability os, os", "--allocation-free --durability os, os"})
    void shouldMeasureTheTunedFileWithThePrintedCommand(final String options, final String durability) throws IOException {
        final String measure = printed(run(tuneCommand(options)), "to measure", "cairn-bench");
        final String file = Files.readString(directory.resolve("my settings"));

        assertEquals(measure, printed(file, "to measure", "cairn-bench"));
        assertTrue(words(measure).contains(directory.resolve("my disk").toString()), measure);
        assertEquals(words(tuneCommand(options)), words(printed(file, "command", "cairn-bench")));
        final String report = run(measure + " --duration 5ms --warm-up 1ms --runs 1 --no-timeline --html '" + directory.resolve("page.html") + "'"
            + (measure.startsWith("latency") ? " --rows put-open --verbose" : ""));
        assertTrue(report.contains("profile small · durability " + durability), report);
    }

    @Tag("full")
    @Test
    void shouldStartANodeWithThePrintedCommand() {
        final String node = printed(run(tuneCommand("--durability os")), "a node", "cairn")
            .replace(":24000", ":" + LoopbackPorts.findFree(NODE_PORTS)).replace(" DIR ", " '" + directory.resolve("node") + "' ");
        final List<String> command = MemberProcess.javaCommand(List.of("-XX:TieredStopAtLevel=1"), CairnCli.class.getName());
        command.addAll(words(node));

        try (MemberProcess member = new MemberProcess("member", 0, command, directory)) {
            member.startAndAwait(TimeUnit.MINUTES.toNanos(1));
        }
    }

    /** The first line of a single run has the options with which a failure's command would repeat it. */
    @Tag("full")
    @Test
    void shouldRepeatASimulationWithThePrintedOptions() {
        final String options = "--windows --timers --without loss,crash --skip 3,5,6,7 --faults-from 500ms --faults-until 1s --clients 1";
        final String first = run("simulate --seed 2 " + options).lines().findFirst().orElseThrow();

        assertEquals(first, run("simulate --" + first).lines().findFirst().orElseThrow());
    }
}
