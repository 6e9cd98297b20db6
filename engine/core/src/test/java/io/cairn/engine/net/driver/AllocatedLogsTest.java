package io.cairn.engine.net.driver;

import io.aeron.ExclusivePublication;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.buffer.LogFactory;
import io.aeron.driver.buffer.RawLog;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.net.auth.AdmissionControl;
import org.agrona.LangUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class AllocatedLogsTest {
    private static final int SHORT_TERM = 1 << 16;
    private static final int LONG_TERM = 4 << 20;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    @Test
    void shouldTakeTheRoomOfALogWhenItIsMade() throws IOException, ReflectiveOperationException {
        final MediaDriver.Context context = new MediaDriver.Context().aeronDirectoryName(Files.createDirectory(dir.resolve("driver")).toString());
        assertTrue(AllocatedLogs.install(context, () -> false),
            "Aeron does not let its logs be made by others any more");
        context.conclude();
        try {
            final Method setting = MediaDriver.Context.class.getDeclaredMethod("logFactory");
            setting.setAccessible(true);
            final LogFactory logs = (LogFactory)setting.invoke(context);
            for (final int termLength : new int[] {SHORT_TERM, LONG_TERM}) {
                final RawLog log = logs.newImage(termLength, termLength, true);
                final Path file = Path.of(log.fileName());
                assertTrue(Files.size(file) > 3L * termLength);
                assertEquals(0, log.termBuffers()[2].getLong(termLength - Long.BYTES));
                log.termBuffers()[0].putLong(0, 1);
                log.metaData().putLong(0, 1);
                assertTrue(allocatedBytes(file) >= 3L * termLength, "sparse");
                log.close();
                assertTrue(Files.notExists(file));
            }
        } finally {
            context.close();
        }
    }

    @Test
    void shouldTakeTheRoomOfAClientsPublicationOnlyWhenItIsAskedTo() throws IOException {
        final Path driver = dir.resolve("driver");
        try (AeronNetwork network =
            AeronNetwork.open(DriverMode.INVOKER, IdleKind.PARK, () -> driver, AdmissionControl.ofClient(null), LangUtil::rethrowUnchecked)) {
            network.deferAllocation();
            final ExclusivePublication publication = network.current().addExclusivePublication("aeron:ipc?term-length=1m", 1);
            final Path file = driver.resolve("publications").resolve(publication.registrationId() + ".logbuffer");
            assertTrue(allocatedBytes(file) < 3 << 20);
            network.allocate(publication);
            assertTrue(allocatedBytes(file) >= Files.size(file));
        }
    }

    private static long allocatedBytes(final Path file) throws IOException {
        final Process process = new ProcessBuilder("stat", "-c", "%b", file.toString()).start();
        return 512L * Long.parseLong(new String(process.getInputStream().readAllBytes()).strip());
    }
}
