package io.cairn.bench.cluster;

import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A member that runs as a {@code cairn node} child process, with this JVM's class path and module flags. Signals are sent only to that child. Not
 * thread-safe.
 */
public final class MemberProcess implements AutoCloseable {
    private static final String MAIN = "io.cairn.engine.cli.CairnCli";
    private static final String READY = "READY ";
    /** The JVM flags of {@code engine/bin/cairn node}, so that benchmarks measure what operators run. */
    public static final List<String> NODE_FLAGS = List.of(
        "-XX:+UseSerialGC", "-Xmn16m", "-XX:+PerfDisableSharedMem", "-XX:+UnlockDiagnosticVMOptions", "-XX:GuaranteedSafepointInterval=300000",
        "-XX:PerMethodTrapLimit=0", "-XX:PerBytecodeTrapLimit=0", "-XX:-UseTypeSpeculation",
        "-XX:FreqInlineSize=50", "-XX:InlineSmallCode=500", "-XX:MaxInlineLevel=5",
        "-XX:ThreadPriorityPolicy=1", "-XX:CompilerThreadPriority=0");
    private static final Pattern COLLECTOR = Pattern.compile("-XX:\\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC");
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);
    private static final int TAIL_LINES = 6;

    private final int id;
    private final List<String> command;
    private final Path out;
    private final Path err;
    private Consumer<Map<String, String>> environment = variables -> { };
    private Process process;
    private long outputStartOffset;
    private boolean isPaused;

    /**
     * Prepares a member without starting its process.
     *
     * @param members all members, in the format of {@code node --members}.
     * @param directory parent of the member's data directory and output files.
     * @param jvmFlags JVM flags in addition to the module flags that Cairn requires.
     * @param bootstraps false for an empty member that waits to be added to an existing cluster.
     */
    public MemberProcess(
        final int id, final String members, final Path directory, final List<String> arguments, final List<String> jvmFlags,
        final boolean bootstraps) {
        this("member", id, javaCommand(jvmFlags, MAIN), directory);
        command.addAll(List.of("node", "--id", Integer.toString(id), "--members", members, "--data-dir", dataDirectory(directory, id).toString()));
        if (bootstraps) {
            command.add("--bootstrap");
        }
        command.addAll(arguments);
    }

    /** Prepares any process that is to be paused and killed like a member. The role names its output files. */
    public MemberProcess(final String role, final int id, final List<String> command, final Path directory) {
        this.id = id;
        this.command = command;
        out = directory.resolve(role + "-" + id + ".out");
        err = directory.resolve(role + "-" + id + ".err");
    }

    /** Returns the file that collects the standard output of all starts. */
    public Path outputFile() {
        return out;
    }

    /** Sets what changes the environment that the process inherits, and returns this member. */
    public MemberProcess environment(final Consumer<Map<String, String>> change) {
        environment = change;
        return this;
    }

    public static Path dataDirectory(final Path directory, final int id) {
        return directory.resolve("member-" + id);
    }

    /** Returns a mutable command line that runs {@code mainClass} in a new JVM with this JVM's class path and module flags. */
    public static List<String> javaCommand(final List<String> jvmFlags, final String mainClass) {
        return javaCommand(jvmFlags, System.getProperty("java.class.path"), mainClass);
    }

    /** The same with another class path. */
    public static List<String> javaCommand(final List<String> jvmFlags, final String classPath, final String mainClass) {
        final List<String> words = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter(flag -> flag.startsWith("--add-") || flag.startsWith("--enable-") || flag.startsWith("--sun-misc-")).forEach(words::add);
        words.add("-Dslf4j.internal.verbosity=ERROR");
        // The child inherits these variables. If they select a collector, omit ours, because the JVM refuses to start with two.
        final boolean isCollectorChosen = Stream.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS").map(System::getenv)
            .anyMatch(options -> options != null && COLLECTOR.matcher(options).find());
        jvmFlags.stream().filter(flag -> !isCollectorChosen || !COLLECTOR.matcher(flag).matches()).forEach(words::add);
        words.addAll(List.of("-cp", classPath, mainClass));
        return words;
    }

    /** Runs the {@code cairn} tool with the given arguments, and returns its standard output whatever its exit code. */
    public static String runCli(final List<String> arguments) throws IOException {
        final List<String> words = javaCommand(List.of("-XX:TieredStopAtLevel=1"), MAIN);
        words.addAll(arguments);
        return Programs.read(new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.DISCARD)).text();
    }

    public int id() {
        return id;
    }

    /** Starts the process. A restarted member reuses its data directory. */
    public void start() {
        try {
            outputStartOffset = Files.exists(out) ? Files.size(out) : 0;
            final ProcessBuilder builder = new ProcessBuilder(command);
            environment.accept(builder.environment());
            process = builder.redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(out.toFile())).redirectError(ProcessBuilder.Redirect.appendTo(err.toFile())).start();
            isPaused = false;
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Waits until the member accepts clients. Throws if the process exits or the timeout elapses first. */
    public void awaitReady(final long timeoutNs) {
        Threads.await(timeoutNs, POLL_NS, () -> isReady() || !isAlive());
        if (!isReady()) {
            requireAlive();
            throw new IllegalStateException("member " + id + " was not ready after " + TimeUnit.NANOSECONDS.toSeconds(timeoutNs) + " s: " + tail());
        }
    }

    /** Calls {@link #start} and then {@link #awaitReady}. */
    public void startAndAwait(final long timeoutNs) {
        start();
        awaitReady(timeoutNs);
    }

    /** Throws if the process has exited. */
    public void requireAlive() {
        if (!isAlive()) {
            throw new IllegalStateException("member " + id + " ended by itself with code " + exitCode() + ": " + tail());
        }
    }

    private boolean isReady() {
        try {
            final byte[] bytes = Files.readAllBytes(out);
            return bytes.length > outputStartOffset
                && new String(bytes, (int) outputStartOffset, bytes.length - (int) outputStartOffset, StandardCharsets.UTF_8).contains(READY);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Returns the last lines of the process's standard error, joined into one line. */
    public String tail() {
        try {
            final List<String> lines = Files.readAllLines(err, StandardCharsets.UTF_8);
            return String.join("; ", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
        } catch (final IOException ex) {
            return "nothing is known of why (" + err + ")";
        }
    }

    /** Returns true if the process has started and not exited, even if it is paused. */
    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** Returns true between {@link #pause} and {@link #resume}, provided that the process is alive. */
    public boolean isPaused() {
        return isPaused && isAlive();
    }

    public ProcessHandle handle() {
        return process.toHandle();
    }

    public int exitCode() {
        return process.exitValue();
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() {
        process.toHandle().destroyForcibly();
        awaitExit();
    }

    /** Sends SIGTERM and waits for the process to exit. */
    public void terminate() {
        sendSigterm();
        awaitExit();
    }

    /** Sends SIGTERM without waiting, so that the caller can keep generating load while it polls {@link #isAlive()}. */
    public void sendSigterm() {
        process.toHandle().destroy();
    }

    private void awaitExit() {
        try {
            Programs.await(process, EXIT_TIMEOUT);
        } catch (final IOException ex) {
            throw new IllegalStateException("member " + id + " was to end: " + ex.getMessage() + ": " + tail(), ex);
        }
    }

    /** Freezes the process with SIGSTOP. */
    public void pause() {
        signal("-STOP");
        isPaused = true;
    }

    /** Resumes the process with SIGCONT. */
    public void resume() {
        signal("-CONT");
        isPaused = false;
    }

    private void signal(final String name) {
        if (!Programs.succeeds(EXIT_TIMEOUT, List.of("sh", "-c", "kill " + name + ' ' + process.pid()))) {
            throw new IllegalStateException("kill " + name + " of member " + id + " failed");
        }
    }

    @Override
    public void close() {
        if (isAlive()) {
            kill();
        }
    }
}
