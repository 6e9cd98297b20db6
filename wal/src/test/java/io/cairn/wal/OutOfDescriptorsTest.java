package io.cairn.wal;

import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.disk.FileRefusal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class OutOfDescriptorsTest {
    private static final Path DIR = Path.of("/log");

    private final Set<Path> refusedNewFiles = new HashSet<>();
    private int refusals;
    private long nowMs;

    @Test
    void shouldRefuseAppendsAndRetryWithABackoffWhileNoFileCanBeOpened() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(DIR, disk);
            try (WriteAheadLog log = new WriteAheadLog(fixture.context().segmentBytes(128 << 10).recordBytesMax(2000).sizingByLoad(true)
                .segmentsAhead(2).throttlePreparation(false).epochClockMs(() -> nowMs).conclude())) {
                fixture.log = log;
                fixture.appendAll(1, 2_000, 1);
                log.force();
                work(log, 5);

                disk.faults((number, operation, path) -> refuseToOpen(operation, path));
                nowMs += 60_000;
                log.allocator().trim(true);
                work(log, 5);
                assertEquals(WriteAheadLog.NO_SPACE, fill(fixture));
                // The falling write rate changes which segments are worth keeping.
                nowMs += 60_000;
                work(log, 5);
                refusals = 0;
                for (int i = 0; i < 200; i++) {
                    nowMs++;
                    assertEquals(0, log.allocator().doWork());
                    assertTrue(log.allocator().isOutOfSpace());
                    assertTrue(log.allocator().isOutOfDescriptors());
                }
                assertTrue(refusals >= 10 && refusals <= 30, refusals + " attempts in 200 ms");
                assertEquals(1, refusedNewFiles.size(), "every attempt has the same id");

                disk.faults(FaultPlan.NONE);
                nowMs += 20;
                work(log, 10);
                assertFalse(log.allocator().isOutOfSpace());
                fixture.appendAll(log.lastIndex() + 1, 5_000, 1);
                log.force();
                assertEquals(disk.files().stream().mapToLong(disk::sizeOf).sum(), log.diskBytes());
                try (SimulatedStorageIo after = disk.afterPowerLoss(2)) {
                    final LogFixture again = new LogFixture(DIR, after);
                    try (WriteAheadLog recovered = again.open()) {
                        again.checkAll(recovered.firstIndex(), 5_000, 1);
                    }
                }
            }
            assertEquals(0, disk.openHandles());
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldRollAndFsyncInAProcessWithoutDescriptors(@TempDir final Path dir) throws IOException, InterruptedException {
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder("sh", "-c", "ulimit -n 256 && exec \"$@\"", "sh",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED",
            // The container support opens files at any time, and might free a descriptor.
            "-XX:-UseContainerSupport", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), getClass().getName(),
            dir.resolve("log").toString()).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(60, TimeUnit.SECONDS));
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(final String[] arguments) throws Exception {
        loadClasses();
        final LogFixture fixture = new LogFixture(Path.of(arguments[0]));
        try (WriteAheadLog log = fixture.open()) {
            fixture.appendAll(1, 500, 1);
            log.force();
            work(log, 5);
            final List<FileInputStream> held = new ArrayList<>();
            try {
                while (true) {
                    held.add(new FileInputStream("/dev/null"));
                }
            } catch (final IOException expected) {
                // Every descriptor is taken.
            }
            final long refusal = fill(fixture);
            for (final FileInputStream file : held) {
                file.close();
            }
            assertEquals(WriteAheadLog.NO_SPACE, refusal);
            work(log, SegmentAllocator.DISK_FULL_CYCLES_MAX);
            fixture.appendAll(log.lastIndex() + 1, log.lastIndex() + 500, 1);
            log.force();
            fixture.checkAll(1, log.lastIndex(), 1);
        }
    }

    /** Loading a class from a directory needs a descriptor, unlike loading it from a jar. */
    private static void loadClasses() throws Exception {
        final Path root = Path.of(WriteAheadLog.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (Stream<Path> files = Files.walk(root)) {
            for (final String name : files.map(file -> root.relativize(file).toString()).filter(file -> file.matches("io/.*class")).toList()) {
                Class.forName(name.replace(".class", "").replace('/', '.'), false, WriteAheadLog.class.getClassLoader());
            }
        }
    }

    private StorageException.Kind refuseToOpen(final SimulatedOperation operation, final Path path) {
        if (operation == SimulatedOperation.CREATE) {
            refusedNewFiles.add(path);
        } else if (operation != SimulatedOperation.OPEN) {
            return null;
        }
        refusals++;
        throw FileRefusal.of(path, "the file cannot be opened", new FileSystemException(path.toString(), null, "Too many open files"));
    }

    /** Appends and fsyncs until the log refuses an entry, and returns the refusal. */
    private static long fill(final LogFixture fixture) {
        long result = 0;
        while (result >= 0 && result < 4_000) {
            result = fixture.append(fixture.log.lastIndex() + 1, 1);
            fixture.log.publish();
        }
        fixture.log.force();
        return result;
    }

    private static void work(final WriteAheadLog log, final int cycles) {
        for (int i = 0; i < cycles; i++) {
            log.allocator().doWork();
        }
    }
}
