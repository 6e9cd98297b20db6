package io.cairn.wal.platform;

import java.nio.file.Path;

/**
 * The file {@code stat} of a process or thread; see proc_pid_stat(5). A tick is 10 ms.
 *
 * @param processorTicks its running time, in user and kernel mode.
 * @param startTicks when it started, counted from the machine's start.
 */
public record ProcessStat(String name, boolean isZombie, long processorTicks, long startTicks) {
    /** Positions among the fields after the name. */
    private static final int USER_TIME_FIELD = 11;
    private static final int KERNEL_TIME_FIELD = 12;
    private static final int START_FIELD = 19;

    /** Reads the file in a directory such as {@code /proc/1}. Returns null if the process has ended, or the system does not tell. */
    public static ProcessStat read(final Path directory) {
        final String text = KernelFiles.text(directory.resolve("stat"));
        // The name is in parentheses, and may itself contain any character.
        final int nameEnd = text.lastIndexOf(')');
        final String[] fields = text.substring(nameEnd + 1).strip().split(" ");
        if (nameEnd < 0 || fields.length <= START_FIELD) {
            return null;
        }
        return new ProcessStat(text.substring(text.indexOf('(') + 1, nameEnd), "Z".equals(fields[0]),
            Long.parseLong(fields[USER_TIME_FIELD]) + Long.parseLong(fields[KERNEL_TIME_FIELD]), Long.parseLong(fields[START_FIELD]));
    }
}
