package io.cairn.engine.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * What a file system means for a log that is mapped, forced and overwritten in place.
 */
final class FileSystemAdvice {
    private static final String LOCAL_DISK = "a directory on a local disk with ext4 or xfs: ";
    private static final int COMMAND_SECONDS = 5;

    private FileSystemAdvice() {
    }

    /** @return what to change and why; null where all is well. */
    static String of(final Path directory, final String type) {
        return switch (type.toLowerCase(Locale.ROOT)) {
            case "tmpfs", "ramfs", "devtmpfs" -> "a directory on a disk: this one is memory, and gone after a restart whatever the durability";
            case "overlay", "overlayfs", "aufs" ->
                "a volume (docker run -v, volumeMounts): this is the container's own layer, slower, and gone with the container";
            case "btrfs" -> isOverwrittenInPlace(directory) ? null :
                "chattr +C " + directory + " (done at startup if chattr is installed): btrfs is copy-on-write, so the node fails if other programs "
                    + "fill the disk";
            case "zfs", "bcachefs", "nilfs2" ->
                LOCAL_DISK + "this one is copy-on-write, so the node fails if other programs fill the disk";
            case "nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "virtiofs", "ceph", "glusterfs", "lustre", "afs" ->
                LOCAL_DISK + "over a network, locks and mapped files are not dependable, and every fsync is a round trip";
            case "fuse", "fuseblk", "ntfs", "ntfs3", "vfat", "exfat", "msdos" ->
                LOCAL_DISK + "fsync, mmap and rename are not dependable here";
            default -> null;
        };
    }

    /** New files of the directory have the attribute then; where that cannot be seen it counts as missing. */
    private static boolean isOverwrittenInPlace(final Path directory) {
        try {
            final Process process = new ProcessBuilder("lsattr", "-d", directory.toString()).redirectErrorStream(true).start();
            final String line = new String(process.getInputStream().readNBytes(256), StandardCharsets.UTF_8);
            return process.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0 && line.split(" ", 2)[0].contains("C");
        } catch (final IOException ex) {
            return false;
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
