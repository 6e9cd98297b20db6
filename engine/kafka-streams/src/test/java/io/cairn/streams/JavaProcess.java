package io.cairn.streams;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A program in a JVM of its own, with this one's class path and flags. What it says goes to a file.
 */
final class JavaProcess implements AutoCloseable {
    private static final long END_SECONDS = 480;

    private final Process process;
    private final Path output;

    private JavaProcess(final Process process, final Path output) {
        this.process = process;
        this.output = output;
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    static List<String> ownClassPath() {
        return List.of(System.getProperty("java.class.path").split(File.pathSeparator));
    }

    static JavaProcess start(final Path output, final String heap, final String main, final String... arguments) {
        return start(output, ownClassPath(), heap, main, arguments);
    }

    static JavaProcess start(final Path output, final List<String> classPath, final String heap, final String main, final String... arguments) {
        return start(output, classPath, List.of("-Xmx" + heap), main, arguments);
    }

    static JavaProcess start(
        final Path output, final List<String> classPath, final List<String> heapFlags, final String main, final String... arguments) {
        final List<String> command = new ArrayList<>();
        command.add(Paths.get(System.getProperty("java.home"), "bin", "java").toString());
        for (final String flag : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            if (flag.startsWith("--")) {
                command.add(flag);
            }
        }
        command.addAll(heapFlags);
        command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.net.preferIPv4Stack=true",
            "-cp", String.join(File.pathSeparator, classPath), main));
        command.addAll(List.of(arguments));
        try {
            final ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
            return new JavaProcess(builder.redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile())).start(), output);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    String output() {
        try {
            return Files.readString(output);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    int await() throws InterruptedException {
        if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("still running after " + END_SECONDS + " s:\n" + output());
        }
        return process.exitValue();
    }

    /** With SIGKILL. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        try {
            process.waitFor(END_SECONDS, TimeUnit.SECONDS);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }
}
