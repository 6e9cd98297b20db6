package io.cairn.bench.cli;

import io.cairn.bench.report.Figures;
import io.cairn.engine.cli.command.Progress;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.util.concurrent.Callable;

/** What all commands share: their output, their progress line, and the checks of their options. */
public abstract class BenchCommand implements Callable<Integer> {
    @Spec
    protected CommandSpec spec;

    protected final Progress progress = new Progress();

    /** Returns the standard output, after erasing the progress line. */
    protected PrintWriter out() {
        progress.clear();
        return spec.commandLine().getOut();
    }

    protected boolean isGiven(final String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    /** Ends the command with a usage error unless the condition holds. */
    protected void require(final boolean isRight, final String otherwise) {
        DataOptions.require(spec.commandLine(), isRight, otherwise);
    }

    protected void requireAtMost(final String option, final long value, final long max) {
        require(value <= max, option + ' ' + value + " is more than " + Figures.count(max));
    }
}
