package io.cairn.bench.peers.cluster;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;
import io.cairn.engine.config.ProcessLimits;
import io.cairn.wal.platform.KernelFiles;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks that this machine has the resources for three members to snapshot their states. For any product, each state may be needed twice in memory (a
 * copy, or copy-on-write pages) and three times on disk (log, snapshot and preallocated files).
 *
 * @param memoryBytes the available memory.
 * @param directBytes this JVM's limit for direct memory.
 * @param diskBytes the available disk space.
 * @param isInMemory true if the data directory is on tmpfs, so that files also use memory.
 */
record SnapshotResources(long memoryBytes, long directBytes, long diskBytes, boolean isInMemory) {
    private static final long MARGIN_BYTES = 1L << 30;
    private static final int COPIES = 2;
    private static final int FILES = 3;

    static SnapshotResources measure(final Path directory) {
        try {
            final long availableBytes = KernelFiles.meminfoBytes(Path.of("/"), "MemAvailable");
            return new SnapshotResources(Math.min(availableBytes, ProcessLimits.current().freeBytes()), directBytesMax(),
                Files.getFileStore(directory).getUsableSpace(), "tmpfs".equals(MachineFacts.fileSystem(directory)));
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Returns the JVM's direct memory limit, which defaults to the maximum heap size. */
    private static long directBytesMax() {
        final long told = Long.parseLong(
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class).getVMOption("MaxDirectMemorySize").getValue());
        return told == 0 ? Runtime.getRuntime().maxMemory() : told;
    }

    /** Throws if there is not enough disk, memory or direct memory for a state of {@code stateBytes} per member. */
    void check(final long stateBytes) {
        final long copies = COPIES * MemberSettings.COUNT * stateBytes;
        final long files = FILES * MemberSettings.COUNT * stateBytes + MARGIN_BYTES;
        require("on the disk", files, diskBytes, "take another --data-dir or a smaller --snapshot-size");
        require("of memory", copies + MARGIN_BYTES + (isInMemory ? files : 0), memoryBytes, "take a smaller --snapshot-size");
        require("of direct memory", copies, directBytes, "allow more with CAIRN_JVM_OPTS=-XX:MaxDirectMemorySize, or take a smaller --snapshot-size");
    }

    /** The same for members that are processes with their own direct memory, and that may keep every one of several snapshots. */
    void checkProcesses(final long stateBytes, final int snapshots) {
        new SnapshotResources(memoryBytes, Long.MAX_VALUE, diskBytes, isInMemory).check(stateBytes);
        require("on the disk", snapshots * MemberSettings.COUNT * stateBytes + MARGIN_BYTES, diskBytes, "take another --data-dir or fewer --runs");
    }

    private static void require(final String where, final long neededBytes, final long freeBytes, final String wayOut) {
        if (freeBytes < neededBytes) {
            throw new IllegalStateException("three members need " + Figures.bytes(neededBytes) + ' ' + where + " for their snapshots, and there are "
                + Figures.bytes(freeBytes) + ": " + wayOut);
        }
    }
}
