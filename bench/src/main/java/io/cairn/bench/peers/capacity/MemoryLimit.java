package io.cairn.bench.peers.capacity;

import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Failures;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the memory of child processes, including their page cache, through a cgroup nested in this process's own. The cgroup is removed on close.
 */
final class MemoryLimit implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    private final Path group;
    private final Thread cleanup = new Thread(this::removeQuietly, "cgroup-cleanup");

    /**
     * Creates the cgroup.
     *
     * @throws BenchException if a cgroup with a memory limit cannot be created.
     */
    MemoryLimit(final String name, final long bytes) {
        Path made = null;
        try {
            final List<String[]> lines = Files.readAllLines(Path.of("/proc/self/cgroup")).stream().map(line -> line.split(":", 3)).toList();
            final String[] version1 = lines.stream().filter(parts -> "memory".equals(parts[1])).findFirst().orElse(null);
            final Path own = version1 != null ? Path.of(ROOT + "/memory" + version1[2]) : Path.of(ROOT + lines.get(lines.size() - 1)[2]);
            made = Files.createDirectory(own.resolve("cairn-bench-" + ProcessHandle.current().pid() + "-" + name));
            Files.writeString(made.resolve(version1 != null ? "memory.limit_in_bytes" : "memory.max"), Long.toString(bytes));
        } catch (final IOException ex) {
            if (made != null) {
                made.toFile().delete();
            }
            throw new BenchException("no control group with a memory limit can be made here (" + Failures.reason(ex) + "): give --no-cgroup and " +
                "run this command under a limit, such as systemd-run --user --scope -p MemoryMax=1G or docker run --memory 1g", ex);
        }
        group = made;
        Runtime.getRuntime().addShutdownHook(cleanup);
    }

    /** Wraps a command so that it joins the cgroup before it starts, which lets a JVM see the limit at startup. */
    List<String> wrap(final List<String> command) {
        final List<String> words = new ArrayList<>(List.of("sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", group.resolve("cgroup.procs").toString()));
        words.addAll(command);
        return words;
    }

    /** Shutdown hook: kills the child processes and then removes the cgroup, which must be empty first. */
    private void removeQuietly() {
        for (final ProcessHandle child : ProcessHandle.current().children().toList()) {
            child.destroyForcibly();
            child.onExit().join();
        }
        group.toFile().delete();
    }

    @Override
    public void close() throws IOException {
        Runtime.getRuntime().removeShutdownHook(cleanup);
        Files.delete(group);
    }
}
