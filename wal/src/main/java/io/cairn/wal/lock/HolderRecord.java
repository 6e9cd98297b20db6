package io.cairn.wal.lock;

import io.cairn.wal.platform.KernelFiles;
import io.cairn.wal.platform.ProcessStat;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line in a lock file that identifies the lock's holder, so that other processes stay out even if the holder loses its POSIX lock:
 *
 * <pre>holder PID START_TICKS DESCRIPTOR BOOT_ID FILE_KEY</pre>
 *
 * <p>The start time and boot id distinguish the holder from a later process with the same pid. The file key (device and inode) distinguishes the lock
 * file from a copy of it.
 */
final class HolderRecord {
    private static final Pattern LINE = Pattern.compile("\nholder (\\d+) (\\d+) (-?\\d+) (\\S+) (\\S+)\n");

    private HolderRecord() {
    }

    /** Returns the line for this process, enclosed in line feeds, or an empty string if {@code /proc} is unavailable. */
    static String ofThisProcess(final Path file, final int fd) {
        try {
            final String pid = ownPid();
            final String start = startTicks(pid);
            final String boot = bootId();
            return start.isEmpty() || boot.isEmpty() ? "" : "\nholder " + pid + " " + start + " " + fd + " " + boot + " " + fileKey(file) + "\n";
        } catch (final IOException unknown) {
            return "";
        }
    }

    /**
     * Returns true if a lock file names a process that is visible to this one and still has the file open.
     *
     * @param text the contents of the lock file.
     * @param ownFd the caller's own descriptor of the file, which does not count as a holder.
     */
    static boolean isHeld(final String text, final Path file, final int ownFd) {
        final Matcher line = LINE.matcher(text);
        if (!line.find()) {
            return false;
        }
        final String pid = line.group(1);
        final String fd = line.group(3);
        try {
            if (!line.group(4).equals(bootId()) || !line.group(5).equals(fileKey(file)) || !line.group(2).equals(startTicks(pid))) {
                return false;
            }
            if (fd.startsWith("-")) {
                return true;
            }
            final boolean isOwnDescriptor = pid.equals(ownPid()) && fd.equals(Integer.toString(ownFd));
            return !isOwnDescriptor && hasOpen(pid, fd, line.group(5));
        } catch (final IOException gone) {
            return false;
        }
    }

    /**
     * Returns true if the process still has the lock file open. A live process may have unlocked it but failed to remove its line. If this user may
     * not inspect its descriptors, it is assumed to hold the lock.
     */
    private static boolean hasOpen(final String pid, final String fd, final String key) throws IOException {
        try {
            return key.equals(fileKey(Path.of("/proc", pid, "fd", fd)));
        } catch (final AccessDeniedException hidden) {
            return true;
        }
    }

    private static String ownPid() throws IOException {
        return Files.readSymbolicLink(Path.of("/proc/self")).toString();
    }

    private static String bootId() {
        return KernelFiles.text(KernelFiles.BOOT_ID);
    }

    private static String fileKey(final Path file) throws IOException {
        return String.valueOf(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
    }

    /** Returns a process's start time in clock ticks since boot, or an empty string if it has ended. */
    private static String startTicks(final String pid) {
        final ProcessStat stat = ProcessStat.read(Path.of("/proc", pid));
        return stat == null || stat.isZombie() ? "" : Long.toString(stat.startTicks());
    }
}
