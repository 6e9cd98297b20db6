package io.cairn.engine.net.driver;

import io.cairn.engine.client.EngineException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class DriverDirectoryTest {
    private static final long MORE_THAN_THERE_IS = Long.MAX_VALUE;

    @TempDir
    Path memory;

    @TempDir
    Path disk;

    @Test
    void shouldKeepMembersApartWhoseDataDirectoriesHaveOneName() {
        try (DriverDirectory one = DriverDirectory.ofMember(Path.of("/data"), memory);
            DriverDirectory inAnotherContainer = DriverDirectory.ofMember(Path.of("/data"), memory)) {
            final Path first = one.get();
            final Path second = inAnotherContainer.get();
            assertEquals(memory, first.getParent());
            assertEquals(memory, second.getParent());
            assertNotEquals(first, second);
        }
    }

    @Test
    void shouldBeOnDiskWhereMemoryHasTooLittleRoom() {
        assertEquals(disk.resolve("aeron"), DriverDirectory.ofMember(disk, disk.resolve("nowhere")).get());
        try (DriverDirectory client = DriverDirectory.temporary("test", MORE_THAN_THERE_IS, disk.resolve("nowhere"), disk)) {
            assertEquals(disk, client.get().getParent());
        }
    }

    @Test
    void shouldSayWhatIsMissingWhereThereIsNoRoomAnywhere() {
        final DriverDirectory nowhere = DriverDirectory.temporary("test", 1, disk.resolve("a"), disk.resolve("b"));
        final String said = assertThrows(EngineException.class, nowhere::get).getMessage();
        assertTrue(said.contains(disk.resolve("b") + " cannot be written") && said.contains("-Djava.io.tmpdir"), said);
    }

    @Test
    void shouldLeaveNothingOnceADriverEndedOrAnotherIsStarted() throws IOException {
        final DriverDirectory client = DriverDirectory.temporary("test", 1, memory, disk);
        final Path first = Files.createDirectory(client.get());
        Files.createFile(first.resolve("cnc.dat"));
        final Path second = Files.createDirectory(client.get());
        assertNotEquals(first, second);
        assertFalse(Files.exists(first));
        client.close();
        assertEquals(0, memory.toFile().list().length);
    }
}
