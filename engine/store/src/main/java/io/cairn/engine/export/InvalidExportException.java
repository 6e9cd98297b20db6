package io.cairn.engine.export;

import java.io.IOException;

/** Thrown if the input is not an export, or is truncated or damaged. The message names the input and the remedy. */
public final class InvalidExportException extends IOException {
    private static final long serialVersionUID = 1L;

    InvalidExportException(final String name, final String problem) {
        super(name + ": " + problem);
    }
}
