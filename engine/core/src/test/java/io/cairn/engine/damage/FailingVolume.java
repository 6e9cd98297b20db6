package io.cairn.engine.damage;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.system.PosixMemory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import static io.cairn.engine.damage.FailingDisk.SECTOR_LENGTH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** A real file system on a {@link FailingDisk}. */
public final class FailingVolume implements AutoCloseable {
    /** It unmounts when its standard input ends, so also if the test's process dies. */
    private static final String SCRIPT = """
        set -e
        trap 'set +e; umount -l mounted; umount -l disk' EXIT
        hash xfs_io
        mkdir mounted
        touch disk
        truncate -s 2g image
        $1 -q image
        exec 3<>/dev/fuse
        mount -i -t fuse -o fd=3,rootmode=100000,user_id=0,group_id=0,allow_other disk disk
        "$2" -Xmx16m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$3" "$4" <&3 >&2 &
        exec 3<&-
        mount -o loop disk mounted
        echo mounted
        read -r
        """;
    private static final Pattern EXTENT = Pattern.compile("\\[(\\d+)\\.\\.(\\d+)]: (\\d+)");

    private final Path dir;
    private final ByteBuffer control;
    private final Process process;

    /** Skips the test if the file system cannot be mounted. */
    public FailingVolume(final Path dir, final String type) throws IOException {
        assumeTrue(Files.isWritable(Path.of("/dev/fuse")), "a failing disk needs /dev/fuse");
        this.dir = dir.toRealPath();
        control = FailingDisk.mapControl(dir);
        final String mkfs = "ext4".equals(type) ? "mkfs.ext4 -b 4096 -N 2048" : "mkfs." + type;
        process = new ProcessBuilder("bash", "-c", SCRIPT, "volume", mkfs, Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            System.getProperty("java.class.path"), FailingDisk.class.getName())
            .directory(dir.toFile()).redirectError(dir.resolve("errors").toFile()).start();
        assumeTrue(process.inputReader().lines().anyMatch("mounted"::equals),
            "no " + type + " can be mounted here (needs root, loop devices, e2fsprogs and xfsprogs): " + Files.readString(dir.resolve("errors")));
    }

    public Path mountPoint() {
        return dir.resolve("mounted");
    }

    /** Makes all sectors readable again, with the contents that they had. */
    public void recover() {
        control.putLong(FailingDisk.BAD_POSITION, 0);
    }

    /** Replaces the volume's contents with a copy of a directory, in which all sectors are readable. */
    Path copyOf(final Path original) throws IOException {
        final Path copy = mountPoint().resolve("copy");
        recover();
        run("rm", "-rf", copy.toString());
        run("cp", "-a", "--sparse=never", original.toString(), copy.toString());
        return copy;
    }

    /** Makes the sector at an offset unreadable, and takes the file out of the system's cache, as memory pressure would. */
    void failSector(final Path file, final long offset) throws IOException {
        failSectors(file, offset, SECTOR_LENGTH);
    }

    /** The same for a range, as far as it is contiguous on the device. */
    public void failSectors(final Path file, final long offset, final long lengthBytes) throws IOException {
        final long sector = offset / SECTOR_LENGTH;
        final MatchResult extent = EXTENT.matcher(run("xfs_io", "-r", "-c", "fsync", "-c", "fiemap", file.toString())).results()
            .filter(found -> Long.parseLong(found.group(2)) >= sector).findFirst().orElseThrow();
        control.putLong(FailingDisk.FAILED_READS, 0);
        control.putLong(FailingDisk.BAD_LENGTH, Math.min(lengthBytes, (Long.parseLong(extent.group(2)) + 1 - sector) * SECTOR_LENGTH));
        control.putLong(FailingDisk.BAD_POSITION, (Long.parseLong(extent.group(3)) + sector - Long.parseLong(extent.group(1))) * SECTOR_LENGTH);
        for (final String mapping : Files.readAllLines(Path.of("/proc/self/maps"))) {
            if (mapping.endsWith(file.toString())) {
                final String[] range = mapping.split("[- ]");
                final long start = Long.parseLong(range[0], 16);
                PosixMemory.advise(start, Long.parseLong(range[1], 16) - start, Advice.DONT_NEED);
            }
        }
        new MappedStorageIo().evict(file, 0, Integer.MAX_VALUE);
    }

    /** Returns true if the device has failed a read since {@link #failSector}. */
    public boolean hasFailedRead() {
        return control.getLong(FailingDisk.FAILED_READS) > 0;
    }

    private static String run(final String... command) throws IOException {
        final Process child = new ProcessBuilder(command).redirectErrorStream(true).start();
        final String output = new String(child.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, child.onExit().join().exitValue(), output);
        return output;
    }

    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
        process.onExit().orTimeout(1, TimeUnit.MINUTES).join();
    }
}
