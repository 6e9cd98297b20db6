package io.cairn.engine.cli.command;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The top-level {@code cairn} command. It holds the console and the options that all subcommands share. */
@Command(
    name = "cairn",
    description = "Runs, inspects and tunes Cairn, a log-structured storage engine.",
    versionProvider = CairnVersion.class,
    synopsisSubcommandLabel = "COMMAND",
    footer = {
        "",
        "Exit code: 0 success, 1 failure, 2 invalid command line.",
        "Pass system properties, including cairn.* keys, like this: CAIRN_JVM_OPTS=\"-Dcairn.durability=os\"."
    })
public final class CairnCommand {
    private final Console console;

    @Option(names = {"-h", "--help"}, usageHelp = true, scope = ScopeType.INHERIT, description = "Show this help and exit.")
    private boolean help;

    @Option(names = {"-V", "--version"}, versionHelp = true, description = "Print the version and exit.")
    private boolean version;

    @Option(names = "--json", scope = ScopeType.INHERIT, description = "Print one JSON document on standard output, and nothing else.")
    private boolean json;

    public CairnCommand(final Console console) {
        this.console = console;
    }

    public Console console() {
        return console;
    }

    /** Returns true if {@code --json} was given, so the output must be machine-readable. */
    public boolean isJson() {
        return json;
    }

    /** Prints the document with {@code --json}, and otherwise the line. */
    public void print(final Json document, final String line) {
        console.printLine(json ? document.toString() : line);
    }

    /** Prints the document, but only with {@code --json}. */
    public void printJson(final Json document) {
        if (json) {
            console.printLine(document.toString());
        }
    }

    /** Prints the line, except with {@code --json}. */
    public void printText(final String line) {
        if (!json) {
            console.printLine(line);
        }
    }
}
