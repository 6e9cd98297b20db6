package io.cairn.engine.cli.doctor;

import io.cairn.engine.storage.NodeStorage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Judges whether a file system suits Cairn's log, which is memory-mapped, fsynced and overwritten in place. */
final class FileSystemAdvice {
    private static final String LOCAL_DISK = "a directory on a local disk with ext4 or xfs: ";
    private static final int COMMAND_SECONDS = 5;

    private FileSystemAdvice() {
    }

    /** Returns a recommendation with its reason, or null if the file system is suitable. */
    static String forDirectory(final Path directory, final String type) {
        return switch (type.toLowerCase(Locale.ROOT)) {
            case "tmpfs", "ramfs", "devtmpfs" -> "a directory on a disk: this one is memory, and gone after a restart whatever the durability";
            case "overlay", "overlayfs", "aufs" ->
                "a volume (docker run -v, volumeMounts): this is the container's own layer, slower, and gone with the container";
            case "btrfs" -> forBtrfs(directory);
            case "zfs", "bcachefs", "nilfs2" ->
                LOCAL_DISK + "this one is copy-on-write, so the node fails if other programs fill the disk";
            case "nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "virtiofs", "ceph", "glusterfs", "lustre", "afs" ->
                LOCAL_DISK + "over a network, locks and mapped files are not dependable, and every fsync is a round trip";
            case "fuse", "fuseblk", "ntfs", "ntfs3", "vfat", "exfat", "msdos" ->
                LOCAL_DISK + "fsync, mmap and rename are not dependable here";
            default -> null;
        };
    }

    private static String forBtrfs(final Path directory) {
        final Path log = directory.resolve(NodeStorage.WAL_DIRECTORY);
        final boolean hasLog = Files.isDirectory(log);
        return isOverwrittenInPlace(hasLog ? log : directory) ? null : "chattr +C " + (hasLog ? log : "on the log's directory") +
            " (done at startup if chattr is installed): btrfs is copy-on-write, so the node fails if other programs fill the disk";
    }

    /** Returns true if the directory has the btrfs no-copy-on-write attribute, which new files inherit. Returns false if {@code lsattr} fails. */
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
