package io.cairn.bench.peers.service;

import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Programs;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three etcd member processes on the loopback interface, with default settings. Not thread-safe. */
final class EtcdProcesses implements AutoCloseable {
    private static final int MEMBERS = 3;

    private final List<MemberProcess> processes = new ArrayList<>();
    /** First each member's client URL, then each member's peer URL. */
    private final List<String> urls;

    /** Starts the members without waiting for them to become ready. */
    EtcdProcesses(final Path program, final Path directory) {
        urls = LoopbackPorts.findFreeTcp(2 * MEMBERS).stream().map(port -> "http://127.0.0.1:" + port).toList();
        try {
            for (int id = 0; id < MEMBERS; id++) {
                processes.add(member(program, directory, id));
                processes.get(id).start();
            }
        } catch (final UncheckedIOException ex) {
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
        try {
            return Programs.require(program.toString(), "--version").replaceFirst("^[^:]*: (\\S+).*", "$1");
        } catch (final IOException ex) {
            return "(unknown version)";
        }
    }

    /** Prepares a member without the {@code ETCD_*} environment variables, which would override the default settings. */
    private MemberProcess member(final Path program, final Path directory, final int id) {
        final String cluster = IntStream.range(0, MEMBERS).mapToObj(i -> "m" + i + "=" + urls.get(MEMBERS + i)).collect(Collectors.joining(","));
        final List<String> command = List.of(program.toString(), "--name", "m" + id, "--data-dir", directory.resolve("member-" + id).toString(),
            "--listen-client-urls", urls.get(id), "--advertise-client-urls", urls.get(id),
            "--listen-peer-urls", urls.get(MEMBERS + id), "--initial-advertise-peer-urls", urls.get(MEMBERS + id), "--initial-cluster", cluster);
        return new MemberProcess("etcd", id, command, directory)
            .environment(variables -> variables.keySet().removeIf(name -> name.startsWith("ETCD_")));
    }

    List<String> clientUrls() {
        return urls.subList(0, MEMBERS);
    }

    /** Throws if a member has exited, quoting the last lines of its log. */
    void requireAlive() {
        processes.forEach(MemberProcess::requireAlive);
    }

    @Override
    public void close() {
        processes.forEach(MemberProcess::close);
    }
}
