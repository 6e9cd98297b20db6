package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file that a command reads, or its standard input. It is opened before the data directory, so that a wrong name creates no directory.
 *
 * @param lengthBytes 0 if the length is unknown.
 */
record InputFile(String name, InputStream stream, long lengthBytes) implements AutoCloseable {
    /**
     * @param name the file's name, or {@code -} for standard input.
     * @param kind what the user should name, such as "a file of lines".
     */
    static InputFile open(final String name, final String kind, final Console console) throws IOException {
        if ("-".equals(name)) {
            return new InputFile(name, console.in(), 0);
        }
        final Path path = Arguments.path(name);
        if (Files.isDirectory(path)) {
            throw new CliFailure(name + ": is a directory; name " + kind);
        }
        if (Files.notExists(path)) {
            throw new CliFailure(name + ": no such file; name " + kind + ", or - for standard input");
        }
        // This throws an exception that names the cause, if the file may not be read.
        path.getFileSystem().provider().checkAccess(path, AccessMode.READ);
        final long lengthBytes = Files.size(path);
        // The stream of Files.newInputStream fails when it is asked how much a named pipe has available.
        return new InputFile(name, new FileInputStream(path.toFile()), lengthBytes);
    }

    @Override
    public void close() throws IOException {
        stream.close();
    }
}
