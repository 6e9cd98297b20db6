package io.cairn.engine.cli.command;

import io.cairn.engine.build.Build;
import picocli.CommandLine.IVersionProvider;

/** Provides the output of {@code --version}. */
final class CairnVersion implements IVersionProvider {
    @Override
    public String[] getVersion() {
        return new String[] {
            "cairn " + Build.CURRENT,
            "Java " + Runtime.version()
        };
    }
}
