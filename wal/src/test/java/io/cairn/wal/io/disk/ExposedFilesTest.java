package io.cairn.wal.io.disk;

import io.cairn.wal.LogStore;
import io.cairn.wal.WalRehearsal;
import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The older files of a log are taken away from other users before they get new data, and at no other time. */
@DisabledOnOs(OS.WINDOWS)
final class ExposedFilesTest {
    private static final String PUBLIC = "rw-r--r--";
    private static final byte[] ROW = "card".getBytes(UTF_8);

    private final MappedStorageIo io = new MappedStorageIo();

    @TempDir
    private Path dir;

    private void createStore(final String mode) throws IOException {
        try (LogStore log = LogStore.open(dir)) {
            log.append(ROW);
        }
        for (final String name : io.list(dir)) {
            Files.setPosixFilePermissions(dir.resolve(name), PosixFilePermissions.fromString(mode));
        }
    }

    private String mode(final String name) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(dir.resolve(name)));
    }

    @ParameterizedTest
    @CsvSource({"rw-r--r--, rw-------", "rw-r-----, rw-------", "rw-rw-r--, rw-rw----", "rw-rw----, rw-rw----"})
    void shouldLeaveNewDataToTheOwnerAndAGroupThatWrites(final String before, final String after) throws IOException {
        createStore(before);
        final String segment = io.list(dir).get(0);
        try (LogStore log = LogStore.open(dir)) {
            log.append(ROW);
            log.putValue("reader", ROW);
        }

        assertEquals(List.of(after, after, before), List.of(mode(segment), mode("values"), mode("lock")));
        for (final String name : io.list(dir)) {
            assertTrue(!name.endsWith(".wal") || mode(name).endsWith("---"), name);
        }
    }

    @Test
    void shouldChangeNoModeWhenALogIsOnlyVerified() throws IOException {
        createStore(PUBLIC);
        assertTrue(WalRehearsal.verify(io, dir).isGood());

        for (final String name : io.list(dir)) {
            assertEquals(PUBLIC, mode(name), name);
        }
    }

    /** This is what a process does that may write the file, but does not own it. */
    @Test
    void shouldReplaceAFileWithAPrivateCopyDespiteAnInterruptAndAnUnfinishedCopy() throws IOException {
        final Path file = Files.write(dir.resolve("segment"), ROW);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
        Files.write(dir.resolve(".private.tmp"), new byte[100]);

        Thread.currentThread().interrupt();
        try {
            ExposedFiles.replaceWithCopy(file, Files.readAttributes(file, PosixFileAttributes.class));
        } finally {
            assertTrue(Thread.interrupted());
        }

        assertEquals(List.of("segment"), io.list(dir));
        assertEquals("rw-rw----", mode("segment"));
        assertArrayEquals(ROW, Files.readAllBytes(file));
    }
}
