package io.cairn.engine.cli.command;

import io.cairn.wal.io.disk.FileRefusal;
import picocli.CommandLine.ExecutionException;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/** Converts exceptions into one-line error messages for the user. */
public final class ErrorMessages {
    private ErrorMessages() {
    }

    /**
     * Returns a one-line message for an exception. Cairn's own exceptions already have a message for users. File errors name the file and the
     * problem. Unexpected exceptions are reported with their class and location.
     */
    public static String describe(final Throwable error) {
        final Throwable cause = error instanceof UncheckedIOException ? error.getCause() : error;
        if (cause instanceof FileSystemException file) {
            return describeFileError(file);
        }
        if (cause instanceof InvalidPathException name) {
            return oneLine(Arguments.explainInvalidPath(name));
        }
        final boolean isWrapper = cause instanceof ExecutionException && cause.getCause() instanceof OutOfMemoryError;
        if (cause instanceof OutOfMemoryError || isWrapper) {
            final String what = (isWrapper ? cause.getCause() : cause).getMessage();
            return oneLine("out of memory (" + what + "); allow more, as with CAIRN_JVM_OPTS=-Xmx2g");
        }
        final boolean isOfThisHouse = cause.getClass().getName().startsWith("io.cairn.");
        if ((isOfThisHouse || cause instanceof IOException) && cause.getMessage() != null) {
            return oneLine(cause.getMessage());
        }
        final StackTraceElement[] trace = cause.getStackTrace();
        final String place = trace.length == 0 ? "" : " at " + trace[0];
        final String message = cause.getMessage() == null ? "" : ": " + cause.getMessage();
        return oneLine("internal error: " + cause.getClass().getSimpleName() + message + place + " (set CAIRN_TRACE=1 to see more)");
    }

    private static String describeFileError(final FileSystemException file) {
        final String what;
        if (file instanceof NoSuchFileException) {
            what = "no such file or directory";
        } else if (file instanceof AccessDeniedException) {
            what = file.getFile() == null ? "permission denied" : FileRefusal.reason(Path.of(file.getFile()), file);
        } else if (file instanceof NotDirectoryException) {
            what = "not a directory";
        } else {
            what = file.getReason() == null ? file.getClass().getSimpleName() : file.getReason();
        }
        return oneLine(file.getFile() + ": " + what);
    }

    static String oneLine(final String message) {
        return Arguments.formatForMessage(message.strip()).replaceAll("\\s*[\\r\\n]+\\s*", " ");
    }

    public static void printTrace(final Throwable error, final PrintWriter err) {
        for (final StackTraceElement element : error.getStackTrace()) {
            err.println("    at " + element);
        }
        if (error.getCause() != null) {
            err.println("  caused by " + error.getCause());
            printTrace(error.getCause(), err);
        }
    }
}
