package io.cairn.bench.peers.cluster;

import io.cairn.bench.process.Programs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Gives the calling thread one core and all threads of a server process another, until it is closed. Neither then waits for the other's time slice.
 * It needs Linux and {@code taskset}. Owned by the thread that creates it.
 */
final class OwnCores implements AutoCloseable {
    private static final Path THREAD = Path.of("/proc/thread-self");
    private static final String ALLOWED = "Cpus_allowed_list:";

    private final String allowed = requireTwo();
    private final String thread = Files.readSymbolicLink(THREAD).getFileName().toString();

    /** The server stays on its core for good. */
    OwnCores(final ProcessHandle server) throws IOException {
        final int[] cores = cores(allowed);
        // The last core, because the next one may be a hardware thread of the first.
        Programs.require("taskset", "-apc", Integer.toString(cores[cores.length - 1]), Long.toString(server.pid()));
        Programs.require("taskset", "-pc", Integer.toString(cores[0]), thread);
    }

    /** Returns the kernel's list of the cores that the calling thread may use. Throws unless there are two or more. */
    static String requireTwo() throws IOException {
        if (!Files.exists(THREAD)) {
            throw new IllegalStateException("only Linux can give the member a core of its own; choose other --rows");
        }
        final String list = Files.readAllLines(THREAD.resolve("status")).stream().filter(line -> line.startsWith(ALLOWED)).findAny().orElseThrow()
            .substring(ALLOWED.length()).strip();
        if (cores(list).length < 2) {
            throw new IllegalStateException("the member and the client need a core each, and this process may use only one; choose other --rows");
        }
        return list;
    }

    /** Returns the numbers in a list of the kernel, such as {@code 0-3,8}. */
    static int[] cores(final String list) {
        return Arrays.stream(list.split(",")).map(range -> range.split("-"))
            .flatMapToInt(ends -> IntStream.rangeClosed(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))).toArray();
    }

    @Override
    public void close() {
        try {
            Programs.require("taskset", "-pc", allowed, thread);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
