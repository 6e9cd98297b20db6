package io.cairn.wal.lock;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The line in a lock file by which the holder of a POSIX lock can be found after it has lost that lock:
 * <pre>holder PID START_TICKS DESCRIPTOR BOOT_ID FILE_KEY</pre>
 * The start time and the boot id tell it from a later process with its id. The file key (device and inode) tells the file from a copy.
 */
final class HolderRecord {
    private static final Pattern LINE = Pattern.compile("\nholder (\\d+) (\\d+) (-?\\d+) (\\S+) (\\S+)\n");
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int STATE_FIELD = 3;
    private static final int START_FIELD = 22;

    private HolderRecord() {
    }

    /** @return the line for this process, between line feeds; empty without {@code /proc}. */
    static String ofThisProcess(final Path file, final int fd) {
        try {
            final String pid = ownPid();
            return "\nholder " + pid + " " + startTicks(pid) + " " + fd + " " + bootId() + " " + key(file) + "\n";
        } catch (final IOException unknown) {
            return "";
        }
    }

    /**
     * @param text  of the lock file.
     * @param ownFd with which the caller has the file open.
     * @return true if the text names a process that this one can see, and that still has this file open.
     */
    static boolean isHeld(final String text, final Path file, final int ownFd) {
        final Matcher line = LINE.matcher(text);
        if (!line.find()) {
            return false;
        }
        final String pid = line.group(1);
        final String fd = line.group(3);
        try {
            if (!line.group(4).equals(bootId()) || !line.group(5).equals(key(file)) || !line.group(2).equals(startTicks(pid))) {
                return false;
            }
            return fd.startsWith("-") || !(pid.equals(ownPid()) && fd.equals(Integer.toString(ownFd))) && hasOpen(pid, fd, line.group(5));
        } catch (final IOException gone) {
            return false;
        }
    }

    /** A holder that lives on may have failed to remove its line. One whose descriptors are hidden from this user counts as holding. */
    private static boolean hasOpen(final String pid, final String fd, final String key) throws IOException {
        try {
            return key.equals(key(Path.of("/proc", pid, "fd", fd)));
        } catch (final AccessDeniedException hidden) {
            return true;
        }
    }

    private static String ownPid() throws IOException {
        return Files.readSymbolicLink(Path.of("/proc/self")).toString();
    }

    private static String bootId() throws IOException {
        return Files.readString(BOOT_ID).strip();
    }

    private static String key(final Path file) throws IOException {
        return String.valueOf(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
    }

    /** @return empty for a process that has ended and was not reaped. */
    private static String startTicks(final String pid) throws IOException {
        final String stat = Files.readString(Path.of("/proc", pid, "stat"), StandardCharsets.ISO_8859_1);
        // The second field is the program's name in parentheses, and may hold anything.
        final String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ");
        return fields.length <= START_FIELD - STATE_FIELD || "Z".equals(fields[0]) ? "" : fields[START_FIELD - STATE_FIELD];
    }
}
