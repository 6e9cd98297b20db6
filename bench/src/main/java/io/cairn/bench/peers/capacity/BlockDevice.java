package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The kernel's count of what was written to a block device, by all processes. A process's own {@code write_bytes} will not do: it counts a whole
 * large folio for a small write.
 *
 * @param statistics the device's file {@code stat} in sysfs.
 */
record BlockDevice(Path statistics) {
    private static final Path DEVICES = Path.of("/sys/dev/block");
    private static final int WRITTEN_SECTORS_FIELD = 6;
    /** The unit of that file, whatever the sector size of the device. */
    private static final int SECTOR_BYTES = 512;

    /** @return empty if the directory's file system is not on one block device, as with tmpfs, overlayfs, Btrfs, ZFS and NFS. */
    static Optional<BlockDevice> of(final Path directory) throws IOException {
        final Path statistics = DEVICES.resolve(name((Long) Files.getAttribute(directory, "unix:dev"))).resolve("stat");
        return Files.isReadable(statistics) ? Optional.of(new BlockDevice(statistics)) : Optional.empty();
    }

    /** MAJOR:MINOR of a {@code dev_t}, as in makedev(3). */
    static String name(final long device) {
        return (device >>> 8 & 0xfffL | device >>> 32 & 0xfffff000L) + ":" + (device & 0xffL | device >>> 12 & 0xffffff00L);
    }

    /** Dirty pages are not in it: sync first. */
    long writtenBytes() throws IOException {
        return Long.parseLong(Files.readString(statistics).strip().split("\\s+")[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
    }
}
