package io.cairn.bench;

import io.cairn.bench.cli.CommandLines;

/**
 * Entry point of {@code cairn-bench}. The exit code is 0 on success, 1 on failure (with a one-line reason on standard error), and 2 for an invalid
 * command line.
 */
public final class CairnBench {
    private CairnBench() {
    }

    public static void main(final String[] args) {
        Thread.currentThread().setName("load-generator");
        System.exit(CommandLines.create().execute(args));
    }
}
