package io.cairn.engine.storage;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Converts between an absolute path and its text in a small file, whatever the locale. Under {@code LC_ALL=C} the JVM converts only ASCII names
 * directly, but a file URI carries any bytes.
 */
final class RecordedPath {
    private static final char UNDECODED = 0xFFFD;

    private RecordedPath() {
    }

    static String textOf(final Path path) {
        final String text = path.toString();
        return text.indexOf(UNDECODED) < 0 ? text : path.toUri().getPath().replaceFirst("/$", "");
    }

    static Path parse(final String text) {
        try {
            return Path.of(text);
        } catch (final InvalidPathException unmappable) {
            return parseAsUtf8(text);
        }
    }

    private static Path parseAsUtf8(final String text) {
        final StringBuilder uri = new StringBuilder("file://");
        for (final byte each : text.getBytes(StandardCharsets.UTF_8)) {
            uri.append(each == '/' ? "/" : String.format("%%%02X", each));
        }
        try {
            return Path.of(URI.create(uri.toString()));
        } catch (final IllegalArgumentException ofAnotherSystem) {
            // No file has that path here, so an approximation serves for messages.
            return Path.of(text.replaceAll("[^\\w/.-]", "_"));
        }
    }
}
