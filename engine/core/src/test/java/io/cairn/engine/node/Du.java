package io.cairn.engine.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Runs the system's {@code du}. */
public final class Du {
    private Du() {
    }

    /** @return the bytes of the blocks that a directory takes. */
    public static long of(final Path dir) {
        try {
            final Process du = new ProcessBuilder("du", "-sk", dir.toString()).redirectError(ProcessBuilder.Redirect.DISCARD).start();
            return 1024 * Long.parseLong(new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\\s")[0]);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
