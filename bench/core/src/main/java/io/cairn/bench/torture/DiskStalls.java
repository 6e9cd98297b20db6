package io.cairn.bench.torture;

import io.cairn.bench.process.Programs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Makes a member's disk hang: a preloaded library holds every fsync, fdatasync and msync of its process while a marker file exists, and appends a
 * byte to that file for each call held. This needs Linux and a C compiler, but no privileges. Immutable.
 */
public record DiskStalls(Path library) {
    private static final String SOURCE = """
        #define _GNU_SOURCE
        #include <fcntl.h>
        #include <stdlib.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        static void hold(void) {
            const char *marker = getenv("TORTURE_STALL");
            int fd = open(marker, O_WRONLY | O_APPEND | O_CLOEXEC);
            if (fd < 0) return;
            write(fd, ".", 1);
            close(fd);
            const char *delay = getenv("TORTURE_STALL_US");
            if (delay) usleep(atoi(delay));
            else while (access(marker, F_OK) == 0) usleep(20000);
        }
        int fsync(int fd) { hold(); return syscall(SYS_fsync, fd); }
        int fdatasync(int fd) { hold(); return syscall(SYS_fdatasync, fd); }
        int msync(void *address, size_t length, int flags) { hold(); return syscall(SYS_msync, address, length, flags); }
        """;

    /**
     * Compiles the library into an existing directory.
     *
     * @throws IOException if that is not possible on this machine.
     */
    public static DiskStalls compile(final Path directory) throws IOException {
        final Path source = Files.writeString(directory.resolve("stall.c"), SOURCE);
        final Path library = directory.resolve("stall.so").toAbsolutePath();
        if (library.toString().matches(".*[ :].*")) {
            throw new IOException("LD_PRELOAD cannot name a path with a space or a colon");
        }
        Programs.require("cc", "-shared", "-fPIC", "-o", library.toString(), source.toString());
        return new DiskStalls(library);
    }

    /** Returns the environment variables for the member's process. */
    Map<String, String> environment(final int member) {
        return Map.of("LD_PRELOAD", library.toString(), "TORTURE_STALL", markerOf(member).toString());
    }

    /** The same for a slow disk, on which a stall holds each call only for the given time. */
    public Map<String, String> delayingEnvironment(final int member, final long delayNs) {
        final Map<String, String> variables = new HashMap<>(environment(member));
        variables.put("TORTURE_STALL_US", Long.toString(delayNs / 1_000));
        return variables;
    }

    public void stall(final int member, final boolean isStalled) {
        try {
            if (isStalled) {
                Files.write(markerOf(member), new byte[0]);
            } else {
                Files.deleteIfExists(markerOf(member));
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Returns the number of calls that the member's current stall has held. */
    public long heldCount(final int member) {
        return markerOf(member).toFile().length();
    }

    private Path markerOf(final int member) {
        return library.resolveSibling("member-" + member + ".stalled");
    }
}
