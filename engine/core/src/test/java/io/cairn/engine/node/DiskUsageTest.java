package io.cairn.engine.node;

import com.sun.management.ThreadMXBean;
import io.cairn.snapshot.directory.SnapshotNames;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class DiskUsageTest {
    private static final long STEP_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final String NAME = SnapshotNames.of(7, 1, 5);

    @TempDir
    private Path dir;

    private long nowNs;

    private static Path write(final Path file, final int length) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.write(file, new byte[length], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private DiskUsage usage() {
        return new DiskUsage(dir.resolve("snapshots"), dir.resolve("wal"), List.of(dir, dir.resolve("state"), dir.resolve("counters.dat")));
    }

    private void measure(final DiskUsage usage) {
        nowNs += STEP_NS;
        usage.measure(nowNs);
    }

    private void assertEqualsDu(final DiskUsage usage) {
        measure(usage);
        assertEquals(Du.of(dir), usage.totalBytes());
        assertEquals(Du.of(dir.resolve("snapshots")), usage.snapshotBytes());
    }

    @Test
    void shouldFollowFilesThatAppearGrowMoveAndGo() throws IOException {
        final DiskUsage usage = usage();
        final Path snapshots = Files.createDirectory(dir.resolve("snapshots"));
        assertEqualsDu(usage);
        write(dir.resolve("counters.dat"), 90_000);
        write(dir.resolve("identity"), 10);
        write(dir.resolve("wal/spare"), 65_536);
        write(dir.resolve("outcomes/1"), 5_000);
        final Path unfinished = write(snapshots.resolve(NAME + ".tmp/pages.dat"), 100_000);
        assertEqualsDu(usage);
        assertEquals(Du.of(dir.resolve("wal")), usage.logBytes());
        write(unfinished, 200_000);
        write(dir.resolve("outcomes/1"), 50_000);
        assertEqualsDu(usage);
        Files.move(unfinished.getParent(), snapshots.resolve(NAME));
        assertEqualsDu(usage);
        Files.move(snapshots.resolve(NAME), snapshots.resolve(NAME + ".damaged"));
        assertEqualsDu(usage);
        IoUtil.delete(snapshots.resolve(NAME + ".damaged").toFile(), false);
        assertEqualsDu(usage);
    }

    @Test
    void shouldCountAFileWithSeveralNamesOnceAndFollowNoLinkBelowTheTop(@TempDir final Path other) throws IOException {
        final Path table = write(dir.resolve("machine/1.sst"), 300_000);
        Files.createLink(Files.createDirectories(dir.resolve("snapshots").resolve(NAME)).resolve("1.sst"), table);
        Files.createSymbolicLink(dir.resolve("link"), write(other.resolve("large"), 500_000).getParent());
        Files.createSymbolicLink(dir.resolve("dangling"), Path.of("missing"));
        final DiskUsage usage = usage();
        assertEqualsDu(usage);
        Files.delete(table);
        assertEqualsDu(usage);
        Files.createSymbolicLink(dir.resolve("wal"), other);
        measure(usage);
        assertEquals(Du.of(other), usage.logBytes());
        assertEquals(Du.of(dir) + Du.of(other), usage.totalBytes());
    }

    @Test
    void shouldNoticeASecondChangeWithTheSameModificationTime() throws IOException {
        final DiskUsage usage = usage();
        final Path snapshots = Files.createDirectory(dir.resolve("snapshots"));
        final FileTime time = Files.getLastModifiedTime(snapshots);
        assertEqualsDu(usage);
        write(snapshots.resolve("late"), 100_000);
        Files.setLastModifiedTime(snapshots, time);
        assertEqualsDu(usage);
    }

    @Test
    void shouldNeitherAllocateNorVisitPublishedSnapshotsWhileNothingChanges() throws IOException {
        write(dir.resolve("wal/segment"), 10_000);
        final DiskUsage usage = usage();
        Files.createDirectory(dir.resolve("snapshots"));
        measure(usage);
        final int statCount = usage.statCount();
        write(dir.resolve("snapshots").resolve(NAME).resolve("pages.dat"), 10_000);
        for (int i = 0; i < 50; i++) {
            measure(usage);
        }
        assertEquals(statCount, usage.statCount());
        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        long leastBytes = Long.MAX_VALUE;
        for (int i = 0; i < 10; i++) {
            final long before = threads.getCurrentThreadAllocatedBytes();
            measure(usage);
            leastBytes = Math.min(leastBytes, threads.getCurrentThreadAllocatedBytes() - before);
        }
        assertEquals(0, leastBytes);
        assertEqualsDu(usage);
    }
}
