package io.cairn.engine.recovery;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A data directory whose log is not at the configured path is refused if it was in use before, and opened if it is new. */
final class MissingLogTest {
    private static final Path DATA = Path.of("/data");
    private static final Path LOG = Path.of("/log-disk/wal");

    private final UnsafeBuffer key = new UnsafeBuffer(new byte[8]);
    private final long[] timeMs = {1_700_000_000_000L};
    private SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private int replyStatus;

    @AfterEach
    void close() {
        disk.close();
    }

    private StorageEngine launch(final SimulatedStorageIo io, final String walDirectory) {
        return StorageEngine.launch(new EngineContext()
            .dataDirectory(DATA)
            .storageIo(io)
            .handDriven(7)
            .clocks(() -> timeMs[0]++, () -> timeMs[0] * 1_000_000L)
            .profile("small")
            .set("threading.mode", "invoker")
            .set("wal.dir", walDirectory)
            .set("wal.segment.size", "64k")
            .set("wal.record.max", "4k")
            .set("wal.segments.ahead", "1")
            .set("state.memory.max", "16m")
            .set("ingress.ring.size", "128k")
            .set("reply.ring.size", "128k")
            .set("client.inflight.max", "16"));
    }

    private int call(final StorageEngine engine, final boolean isPut) {
        try (AsyncKeyValue client = engine.newClient()) {
            key.putLong(0, 42);
            assertTrue((isPut ? client.put(0, key, 0, 8, key, 0, 8) : client.get(0, key, 0, 8)) >= 0);
            for (int i = 0; client.poll((id, status, index, buffer, offset, length) -> replyStatus = status, 1) == 0; i++) {
                assertTrue(i < 100_000, "no answer");
            }
            return replyStatus;
        }
    }

    private void use(final String walDirectory) {
        try (StorageEngine engine = launch(disk, walDirectory)) {
            assertEquals(ReplyStatus.OK, call(engine, true));
        }
    }

    private void assertHolds(final String walDirectory) {
        try (StorageEngine engine = launch(disk, walDirectory)) {
            assertEquals(ReplyStatus.OK, call(engine, false));
        }
    }

    private String refusal(final String walDirectory) {
        final List<Path> before = disk.files();
        final String message = assertThrows(EngineException.class, () -> launch(disk, walDirectory)).getMessage();
        final List<Path> made = new ArrayList<>(disk.files());
        made.removeAll(before);
        assertEquals(List.of(), made, "nothing is made where the log should be");
        assertEquals(0, disk.openHandles());
        return message;
    }

    @Test
    void shouldRefuseAUsedDirectoryWhoseLogIsForgottenMistypedOrNotMounted() {
        use(LOG.toString());
        assertEquals(
            "/data/wal: there is no log here, and /data was used with one, last at /log-disk/wal: mount its disk, or set wal.dir to where it is; if "
                + "it is permanently lost, restore both from a copy, or move aside /data to begin with nothing", refusal(""));
        assertTrue(refusal("/log-disc/wal").startsWith("/log-disc/wal: there is no log here, "));
        disk.createDirectories(Path.of("/elsewhere"));
        disk.rename(LOG, Path.of("/elsewhere/wal"));
        assertTrue(refusal(LOG.toString()).startsWith("/log-disk/wal: there is no log here, "));
        disk.rename(Path.of("/elsewhere/wal"), LOG);
        assertHolds(LOG.toString());
    }

    /** The released version kept no note of where the log was. */
    @Test
    void shouldRefuseADirectoryWithoutANoteAsWell() {
        use(LOG.toString());
        disk.damageByLoss(DATA.resolve("log"));
        final String message = refusal("");
        assertTrue(message.startsWith("/data/wal: there is no log here, and /data was used with one: mount its disk"), message);
        assertHolds(LOG.toString());
    }

    @Test
    void shouldNameTheLogBelowTheDataDirectoryWhenTheSettingIsMistaken() {
        use("");
        final String message = refusal(LOG.toString());
        assertTrue(message.contains("/data was used with one (/data/wal holds one): "), message);
        assertHolds("");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/log-disk/wal"})
    void shouldOpenALogThatWasMovedOnPurposeAndFollowIt(final String before) {
        use(before);
        disk.createDirectories(Path.of("/new"));
        disk.rename(before.isEmpty() ? DATA.resolve("wal") : LOG, Path.of("/new/wal"));
        assertHolds("/new/wal");
        final String message = refusal("/log-disk/wal");
        assertTrue(message.contains(", last at /new/wal: "), message);
    }

    @Test
    void shouldRefuseAnotherLogInThePlaceOfTheOneThatIsNotMounted() {
        use(LOG.toString());
        disk.rename(LOG, Path.of("/log-disk/mounted-no-more"));
        disk.rename(DATA, Path.of("/aside"));
        use(LOG.toString());
        disk.rename(DATA, Path.of("/other"));
        disk.rename(Path.of("/aside"), DATA);
        final String message = refusal(LOG.toString());
        assertTrue(message.startsWith("/log-disk/wal: this log is not the one that /data was used with, last at /log-disk/wal: "), message);
    }

    @Test
    void shouldOpenAfterACrashAtAnyInstructionOfTheVeryFirstStart() {
        final List<SimulatedStorageIo> crashed = new ArrayList<>();
        disk.observer((number, operation, path) -> {
            if (!path.startsWith(LOG) || number % 16 == 0) {
                crashed.add(disk.afterPowerLoss(number));
                crashed.add(disk.afterProcessCrash());
            }
        });
        use(LOG.toString());
        assertFalse(crashed.isEmpty());
        for (final SimulatedStorageIo after : crashed) {
            try (StorageEngine engine = launch(after, LOG.toString())) {
                assertEquals(ReplyStatus.OK, call(engine, true));
            }
            after.close();
        }
    }
}
