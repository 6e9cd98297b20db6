package io.cairn.bench.peers.capacity;

import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Failures;
import io.cairn.wal.platform.ControlGroup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the memory of child processes, including their page cache, through a cgroup nested in this process's own. The cgroup is removed on close.
 */
final class MemoryLimit implements AutoCloseable {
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
            final ControlGroup own = ControlGroup.of(Path.of("/"), "memory").stream().findFirst()
                .orElseThrow(() -> new IOException("no control groups are mounted"));
            made = Files.createDirectory(own.directory().resolve("cairn-bench-" + ProcessHandle.current().pid() + "-" + name));
            Files.writeString(made.resolve(own.isVersion2() ? "memory.max" : "memory.limit_in_bytes"), Long.toString(bytes));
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
