package io.cairn.bench.cli;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;

/** Formats exceptions as one-line error messages. */
public final class Failures {
    private Failures() {
    }

    /** Returns a readable one-line reason for the exception. */
    public static String reason(final Throwable failure) {
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "a file of that name already exists";
        }
        final String message = failure.getMessage();
        final String text = message == null || message.isBlank() ? failure.getClass().getSimpleName() : message;
        return text.lines().map(String::strip).filter(line -> !line.isEmpty()).reduce((first, second) -> first + "; " + second).orElse("unknown");
    }

    /** Returns the error message for an exception other than {@link BenchException}. */
    static String unexpected(final Throwable failure) {
        if (failure instanceof OutOfMemoryError) {
            return "out of memory (" + reason(failure).toLowerCase(Locale.ROOT) + "): raise the heap with CAIRN_JVM_OPTS=-Xmx2g or lower --keys";
        }
        if (failure instanceof RuntimeException && failure.getMessage() != null) {
            return reason(failure);
        }
        return failure.getClass().getSimpleName() + ": " + reason(failure);
    }
}
