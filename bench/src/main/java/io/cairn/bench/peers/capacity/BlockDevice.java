package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads the kernel's count of bytes written to a block device by all processes. A process's own {@code write_bytes} is unsuitable, because it counts
 * an entire large folio for a small write.
 *
 * @param statistics the device's {@code stat} file in sysfs.
 */
record BlockDevice(Path statistics) {
    private static final Path DEVICES = Path.of("/sys/dev/block");
    private static final int WRITTEN_SECTORS_FIELD = 6;
    /** The {@code stat} file counts in 512-byte sectors, regardless of the device's real sector size. */
    private static final int SECTOR_BYTES = 512;

    /** Returns the directory's device, or empty if its file system is not on a single block device, as with tmpfs, overlayfs, Btrfs, ZFS and NFS. */
    static Optional<BlockDevice> containing(final Path directory) throws IOException {
        final Path statistics = DEVICES.resolve(name((Long) Files.getAttribute(directory, "unix:dev"))).resolve("stat");
        return Files.isReadable(statistics) ? Optional.of(new BlockDevice(statistics)) : Optional.empty();
    }

    /** Formats a {@code dev_t} as MAJOR:MINOR; see makedev(3). */
    static String name(final long device) {
        return (device >>> 8 & 0xfffL | device >>> 32 & 0xfffff000L) + ":" + (device & 0xffL | device >>> 12 & 0xffffff00L);
    }

    /** Returns the total bytes written to the device. Dirty pages are not included, so sync first. */
    long writtenBytes() throws IOException {
        return Long.parseLong(Files.readString(statistics).strip().split("\\s+")[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
    }
}
