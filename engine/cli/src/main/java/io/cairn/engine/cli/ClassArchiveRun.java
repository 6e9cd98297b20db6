package io.cairn.engine.cli;

import io.cairn.engine.cli.command.Console;
import org.agrona.IoUtil;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs common commands on a temporary store. The launcher starts it once, to record the classes that they load in a class-data archive. */
final class ClassArchiveRun {
    private static final List<String> COMMANDS = List.of("kv put a 1", "compact", "kv incr b", "kv get a", "kv scan");

    private ClassArchiveRun() {
    }

    /** Exits with the code of the first command that fails. */
    public static void main(final String[] arguments) throws IOException {
        final Path directory = Files.createTempDirectory("cairn-classes-");
        int code = 0;
        try {
            for (int i = 0; i < COMMANDS.size() && code == 0; i++) {
                final List<String> words = new ArrayList<>(List.of(COMMANDS.get(i).split(" ")));
                words.addAll(List.of("--data-dir", directory.toString()));
                final Console console = new Console(InputStream.nullInputStream(), OutputStream.nullOutputStream(), System.err, false);
                code = CairnCli.run(console, words.toArray(new String[0]));
            }
        } finally {
            IoUtil.delete(directory.toFile(), true);
        }
        System.exit(code);
    }
}
