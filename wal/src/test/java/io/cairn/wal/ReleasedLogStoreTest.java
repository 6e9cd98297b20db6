package io.cairn.wal;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** The directories that releases wrote with {@link #main} open whole, and take more entries. */
final class ReleasedLogStoreTest {
    private static final long FIRST = 120;
    private static final long LAST = 300;
    /** This entry is longer than a segment. */
    private static final long LONG = 250;

    @TempDir
    private Path dir;

    /**
     * Writes the stores {@code closed} and {@code killed}. It runs on the class path of a release, so it uses only the public API.
     *
     * @param arguments the directory to write into.
     */
    public static void main(final String[] arguments) {
        write(Path.of(arguments[0], "closed")).close();
        write(Path.of(arguments[0], "killed"));
        Runtime.getRuntime().halt(0);
    }

    private static LogStore write(final Path directory) {
        final LogStore log = LogStore.open(directory, new LogStore.Options().segmentBytes(64 << 10));
        log.append(bytes("before the reset"));
        log.reset(10);
        for (long index = 10; index <= LAST; index++) {
            log.append(bytes("deleted"));
            log.deleteFrom(index);
            log.appendAt(index, entry(index));
        }
        log.append(bytes("deleted"));
        log.deleteFrom(LAST + 1);
        log.deleteBefore(FIRST);
        log.putValue("vote", bytes("replaced"));
        log.putValue("removed", bytes("gone"));
        log.putValue("vote", bytes("term 7"));
        log.putValue("größe", new byte[LogStore.VALUE_BYTES_MAX]);
        log.removeValue("removed");
        return log;
    }

    private static byte[] entry(final long index) {
        return bytes(("entry " + index).repeat(index == LONG ? 20_000 : (int)index % 100));
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    @ParameterizedTest
    @CsvSource({
        "0.5.0, closed", "0.5.0, killed", "0.6.0, closed", "0.6.0, killed", "0.7.0, closed", "0.7.0, killed", "0.8.0, closed", "0.8.0, killed"})
    void shouldKeepEntriesAndValues(final String release, final String name) throws IOException {
        unpack(release);
        for (long last = LAST; last <= LAST + 1; last++) {
            try (LogStore log = LogStore.open(dir.resolve(name))) {
                assertEquals(FIRST, log.firstIndex());
                assertEquals(last, log.lastIndex());
                for (long index = FIRST; index <= last; index++) {
                    assertArrayEquals(entry(index), log.get(index), "entry " + index);
                }
                assertEquals(Set.of("vote", "größe"), log.valueNames());
                assertArrayEquals(bytes("term 7"), log.getValue("vote"));
                assertArrayEquals(new byte[400], log.getValue("größe"));
                log.appendAt(last + 1, entry(last + 1));
            }
        }
    }

    private void unpack(final String release) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream("released/" + release + ".zip"))) {
            for (ZipEntry file = zip.getNextEntry(); file != null; file = zip.getNextEntry()) {
                if (file.isDirectory()) {
                    Files.createDirectories(dir.resolve(file.getName()));
                } else {
                    Files.copy(zip, dir.resolve(file.getName()));
                }
            }
        }
    }
}
