package io.cairn.bench.peers.service;

import io.cairn.bench.cluster.LoopbackPorts;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three etcd member processes on the loopback interface, with default settings. Not thread-safe. */
final class EtcdProcesses implements AutoCloseable {
    private static final int MEMBERS = 3;
    private static final long EXIT_TIMEOUT_SECONDS = 60;

    private final List<Process> processes = new ArrayList<>();
    /** First each member's client URL, then each member's peer URL. */
    private final List<String> urls;
    private final Path directory;

    /** Starts the members without waiting for them to become ready. */
    EtcdProcesses(final Path program, final Path directory) throws IOException {
        this.directory = directory;
        urls = LoopbackPorts.findFreeTcp(2 * MEMBERS).stream().map(port -> "http://127.0.0.1:" + port).toList();
        try {
            for (int id = 0; id < MEMBERS; id++) {
                processes.add(start(program, id));
            }
        } catch (final IOException ex) {
            close();
            throw ex;
        }
    }

    /** Returns the path of the {@code etcd} executable, if it is on the PATH. */
    static Optional<Path> find() {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
            .filter(entry -> !entry.isEmpty())
            .map(entry -> Path.of(entry, "etcd"))
            .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
            .findFirst();
    }

    /** Returns etcd's version, such as {@code 3.4.16}. */
    static String version(final Path program) {
        try (BufferedReader lines = command(program, "--version").start().inputReader()) {
            final String first = Objects.toString(lines.readLine(), "(unknown version)");
            return first.substring(first.indexOf(':') + 1).strip();
        } catch (final IOException ex) {
            return "(unknown version)";
        }
    }

    /** Builds an etcd command without the {@code ETCD_*} environment variables, which would override the default settings. */
    private static ProcessBuilder command(final Path program, final String... arguments) {
        final ProcessBuilder builder = new ProcessBuilder(program.toString()).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
        return builder;
    }

    private Process start(final Path program, final int id) throws IOException {
        final String cluster = IntStream.range(0, MEMBERS).mapToObj(i -> "m" + i + "=" + urls.get(MEMBERS + i)).collect(Collectors.joining(","));
        return command(program, "--name", "m" + id, "--data-dir", directory.resolve("member-" + id).toString(),
            "--listen-client-urls", urls.get(id), "--advertise-client-urls", urls.get(id),
            "--listen-peer-urls", urls.get(MEMBERS + id), "--initial-advertise-peer-urls", urls.get(MEMBERS + id), "--initial-cluster", cluster)
            .redirectOutput(log(id).toFile()).start();
    }

    private Path log(final int id) {
        return directory.resolve("member-" + id + ".log");
    }

    List<String> clientUrls() {
        return urls.subList(0, MEMBERS);
    }

    /** Throws if a member has exited, quoting the last line of its log. */
    void requireAlive() throws IOException {
        for (int id = 0; id < MEMBERS; id++) {
            if (!processes.get(id).isAlive()) {
                throw new IllegalStateException(
                    "etcd member " + id + " ended: " + Files.readAllLines(log(id)).stream().reduce("no message", (first, second) -> second));
            }
        }
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
        processes.forEach(process -> process.onExit().orTimeout(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS).join());
    }
}
