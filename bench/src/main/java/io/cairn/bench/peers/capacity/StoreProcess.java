package io.cairn.bench.peers.capacity;

import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.peers.service.StoreWorker;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import io.cairn.engine.status.EngineCounter;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Controls a {@link StoreWorker} in a child JVM and measures its disk and memory use. Not thread-safe. */
final class StoreProcess implements AutoCloseable {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long SAMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long EXIT_NS = TimeUnit.MINUTES.toNanos(5);
    private static final long TIMEOUT_HOURS = 2;
    private static final int KILLED = 137;

    private final Process process;
    private final Path directory;
    private final PrintWriter commands;
    private final BufferedReader replies;
    /** Shutdown hook that kills the child. A suspended child would not notice that its standard input was closed. */
    private final Thread killHook;
    private boolean isSampling;
    private boolean isSamplingMemory;
    private long sampledNs;
    private long peakDiskBytes;
    private long peakMemoryBytes;
    private long peakStateBytes;
    private String lastOutput = "";

    StoreProcess(final List<String> command, final Path directory) throws IOException {
        this.directory = directory;
        final ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        // Use one malloc arena. With glibc's per-thread arenas, freed memory is not reused and RocksDB's block cache takes twice its size.
        builder.environment().put("MALLOC_ARENA_MAX", "1");
        process = builder.start();
        killHook = new Thread(process::destroyForcibly, "store-cleanup");
        Runtime.getRuntime().addShutdownHook(killHook);
        commands = new PrintWriter(process.getOutputStream(), true, StandardCharsets.US_ASCII);
        replies = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    /** Sends a command to the worker and returns its numeric reply. */
    long sendRequest(final String command) throws IOException {
        return Long.parseLong(exchange(command));
    }

    /** Returns the calls of the last steady writer or reader, or of the last paced mix. */
    Result lastCalls() throws IOException {
        final Map<String, Object> json = new LinkedHashMap<>();
        ((Map<?, ?>) Json.read(exchange("steady-result"))).forEach((name, value) -> json.put(name.toString(), value));
        return Result.fromJson(json);
    }

    private String exchange(final String command) throws IOException {
        commands.println(command);
        final long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < TimeUnit.HOURS.toNanos(TIMEOUT_HOURS)) {
            final boolean wasAlive = process.isAlive();
            if (replies.ready()) {
                final String line = replies.readLine();
                if (line.startsWith(StoreWorker.REPLY_PREFIX)) {
                    return line.substring(StoreWorker.REPLY_PREFIX.length());
                }
                lastOutput = line;
            } else if (!wasAlive) {
                throw new IOException(process.exitValue() == KILLED ?
                    "killed during '" + command + "', as happens when memory runs out" : "'" + command + "' failed: " + lastOutput);
            } else {
                sample();
                LockSupport.parkNanos(POLL_NS);
            }
        }
        throw new IOException("no answer to '" + command + "' in " + TIMEOUT_HOURS + " hours");
    }

    /** Waits for the given time while sampling resource use. Throws if the process exits. */
    void await(final long durationNs) throws IOException {
        final long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < durationNs && process.isAlive()) {
            sample();
            LockSupport.parkNanos(Math.min(SAMPLE_NS / 4, durationNs));
        }
        if (!process.isAlive()) {
            sendRequest("wait");
        }
    }

    /** Suspends the process with SIGSTOP, writes back its dirty pages, and returns the write-back time in nanoseconds. */
    long suspend() throws IOException {
        signal("STOP");
        final long startNs = System.nanoTime();
        sync();
        return System.nanoTime() - startNs;
    }

    /** Writes the dirty pages of the store's file system to the disk. */
    void sync() throws IOException {
        execute("sync", "-f", directory.toString());
    }

    /** Drops the store's files from the operating system's page cache. The store must be closed. */
    void evictFiles() throws IOException {
        sync();
        final StorageIo io = new MappedStorageIo();
        try (Stream<Path> files = Files.walk(directory)) {
            files.filter(Files::isRegularFile).forEach(file -> io.evict(file, 0, file.toFile().length()));
        }
    }

    Path directory() {
        return directory;
    }

    void resume() throws IOException {
        signal("CONT");
    }

    private void signal(final String name) throws IOException {
        if (!process.isAlive()) {
            throw new IOException("it ended with status " + process.exitValue() + " between two commands");
        }
        execute("sh", "-c", "kill -" + name + " " + process.pid());
    }

    private static void execute(final String... command) throws IOException {
        final Process started = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        if (started.onExit().completeOnTimeout(null, TIMEOUT_HOURS, TimeUnit.HOURS).join() == null || started.exitValue() != 0) {
            started.destroyForcibly();
            throw new IOException("'" + String.join(" ", command) + "' failed");
        }
    }

    /** Resets the peak disk use and starts sampling it during commands and waits. */
    void startSampling() {
        peakDiskBytes = 0;
        isSampling = true;
        sampledNs = System.nanoTime();
    }

    /** Like {@link #startSampling}, and also samples peak memory use. */
    void startSamplingWithMemory() {
        isSamplingMemory = true;
        startSampling();
    }

    void stopSampling() {
        isSampling = false;
    }

    private void sample() {
        if (isSampling && System.nanoTime() - sampledNs >= SAMPLE_NS) {
            try {
                diskBytes();
                if (isSamplingMemory) {
                    memoryBytes();
                    stateBytes();
                }
            } catch (final IOException | UncheckedIOException ignore) {
                // The process has exited. The calling loop detects and reports that.
            }
            sampledNs = System.nanoTime();
        }
    }

    long peakDiskBytes() throws IOException {
        return Math.max(diskBytes(), peakDiskBytes);
    }

    long peakMemoryBytes() throws IOException {
        return Math.max(memoryBytes(), peakMemoryBytes);
    }

    long peakStateBytes() {
        return Math.max(stateBytes(), peakStateBytes);
    }

    /** Returns the size of Cairn's page cache from its counters file, or 0 for other products. */
    private long stateBytes() {
        final long bytes = MemberProcesses.counter(directory, EngineCounter.CACHE_USED);
        peakStateBytes = Math.max(peakStateBytes, bytes);
        return bytes;
    }

    /** Returns the store's disk use, including deleted files that are still open. */
    long diskBytes() throws IOException {
        final long bytes = DiskUsage.bytes(directory, process.pid());
        peakDiskBytes = Math.max(peakDiskBytes, bytes);
        return bytes;
    }

    /** Returns the anonymous resident memory of the child JVM, which excludes the OS page cache. */
    long memoryBytes() throws IOException {
        final long bytes = Files.readAllLines(Path.of("/proc/" + process.pid() + "/status")).stream().filter(line -> line.startsWith("RssAnon:"))
            .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10).sum();
        peakMemoryBytes = Math.max(peakMemoryBytes, bytes);
        return bytes;
    }

    /** Lets the worker end by itself, so that its JVM does what it does at exit. */
    void exit() throws IOException {
        commands.close();
        // What the JVM prints meanwhile could fill the pipe.
        final long startNs = System.nanoTime();
        while (process.isAlive()) {
            if (System.nanoTime() - startNs > EXIT_NS) {
                throw new IOException("it did not exit within " + TimeUnit.NANOSECONDS.toMinutes(EXIT_NS) + " minutes");
            }
            if (replies.ready()) {
                lastOutput = replies.readLine();
            } else {
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    /** Sends SIGKILL and waits for the process to exit. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        try {
            Runtime.getRuntime().removeShutdownHook(killHook);
        } catch (final IllegalStateException ignore) {
            // The JVM is already shutting down.
        }
    }
}
