package io.cairn.wal.platform;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads the text files of {@code /proc} and {@code /sys}. A file that cannot be read counts as empty, as on a system without it.
 *
 * <p>In this package, a parameter {@code system} is the directory that contains {@code proc} and {@code sys}: the root, except in tests. Every start
 * of an engine runs this code, so it avoids streams and regular expressions, which are slow in a new JVM.
 */
public final class KernelFiles {
    /** Stands for a number that is missing, or for a word such as {@code max}. As a limit, it limits nothing. */
    public static final long NONE = Long.MAX_VALUE;
    /** Holds an id that changes whenever the machine starts. */
    public static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    private static final int TEXT_BYTES_MAX = 1 << 26;
    private static final int DIGITS_MAX = 18;
    private static final long KIB = 1_024;

    private KernelFiles() {
    }

    /** Returns the text of a file, without the white space around it. */
    public static String text(final Path file) {
        // These files report a size of 0. Files.readString would first read a single byte, after which a sysctl file ends.
        try (InputStream stream = new FileInputStream(file.toFile())) {
            return new String(stream.readNBytes(TEXT_BYTES_MAX), StandardCharsets.UTF_8).strip();
        } catch (final IOException unreadable) {
            return "";
        }
    }

    public static List<String> lines(final Path file) {
        final String text = text(file);
        return text.isEmpty() ? List.of() : List.of(text.split("\n"));
    }

    /** Returns the first word of a file as a number, or {@link #NONE}. */
    public static long number(final Path file) {
        return firstNumber(text(file));
    }

    /** Returns the number after the label, such as {@code active_file}, on the first line that begins with it. */
    public static long statistic(final List<String> lines, final String label, final long otherwise) {
        for (final String line : lines) {
            if (line.startsWith(label) && line.length() > label.length() && Character.isWhitespace(line.charAt(label.length()))) {
                return firstNumber(line.substring(label.length()));
            }
        }
        return otherwise;
    }

    /** Returns a size of {@code /proc/meminfo}, such as {@code MemTotal}, or {@link #NONE}. */
    public static long meminfoBytes(final Path system, final String name) {
        final long kibibytes = statistic(lines(system.resolve("proc/meminfo")), name + ":", NONE);
        return kibibytes == NONE ? NONE : kibibytes * KIB;
    }

    static long firstNumber(final String text) {
        final String word = text.strip().split(" ", 2)[0];
        boolean isNumber = !word.isEmpty() && word.length() <= DIGITS_MAX;
        for (int i = 0; isNumber && i < word.length(); i++) {
            isNumber = word.charAt(i) >= '0' && word.charAt(i) <= '9';
        }
        return isNumber ? Long.parseLong(word) : NONE;
    }
}
