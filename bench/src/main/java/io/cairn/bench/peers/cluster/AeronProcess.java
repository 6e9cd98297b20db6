package io.cairn.bench.peers.cluster;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;
import org.agrona.CloseHelper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * A member of Aeron Cluster in a child JVM with the flags of {@code cairn node}. Each byte on the child's standard input is a request. The child
 * exits when that input is closed, so it never outlives the benchmark. It prints its snapshot count whenever the count changes.
 */
final class AeronProcess implements AeronNode {
    private static final String SNAPSHOTS = "snapshots ";
    private static final int SNAPSHOT_REQUEST = 's';
    private static final int PAUSE_REQUEST = 'r';
    private static final int RESUME_REQUEST = 'w';
    private static final long POLL_MS = 20;
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);

    private final Process process;
    private volatile long snapshots;

    AeronProcess(final int id, final int basePort, final MemberSettings settings, final AeronErrors errors) {
        final List<String> command = MemberProcess.javaCommand(settings.jvmFlags(), AeronProcess.class.getName());
        Stream.of(id, basePort, settings.directory(), settings.isSynced(), settings.keys(), settings.keyBytes(), settings.valueBytes(),
            settings.count()).forEach(argument -> command.add(argument.toString()));
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
        Threads.startDaemon("aeron-process-pipe", () -> errors.onError(new IllegalStateException("process " + id + " ended: " + followOutput())));
    }

    /** Reads the child's output until it exits, tracking the snapshot count, and returns its last message. */
    private String followOutput() {
        String message = "no message";
        try (BufferedReader lines = process.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith(SNAPSHOTS)) {
                    snapshots = Long.parseLong(line.substring(SNAPSHOTS.length()));
                } else if (!line.startsWith("\t")) {
                    message = line;
                }
            }
            return message;
        } catch (final IOException ex) {
            return ex.toString();
        }
    }

    ProcessHandle handle() {
        return process.toHandle();
    }

    @Override
    public long snapshots() {
        return snapshots;
    }

    @Override
    public void takeSnapshots() {
        request(SNAPSHOT_REQUEST);
    }

    @Override
    public void setPaused(final boolean isPaused) {
        request(isPaused ? PAUSE_REQUEST : RESUME_REQUEST);
    }

    private void request(final int request) {
        try {
            process.getOutputStream().write(request);
            process.getOutputStream().flush();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    @Override
    public void close() {
        CloseHelper.quietClose(process.getOutputStream());
        CloseHelper.quietClose(() -> Programs.await(process, EXIT_TIMEOUT));
    }

    /** Entry point of the child process. The arguments are id, base port, directory, fsync flag, keys, key and value length, and members. */
    public static void main(final String[] args) throws InterruptedException {
        final MemberSettings settings = new MemberSettings(Integer.parseInt(args[7]), Path.of(args[2]), Boolean.parseBoolean(args[3]),
            Integer.parseInt(args[4]), Integer.parseInt(args[5]), Integer.parseInt(args[6]), ClusterPeer.IN_FLIGHT_MAX, null);
        final AeronErrors errors = new AeronErrors();
        try (AeronMember member = new AeronMember(Integer.parseInt(args[0]), Integer.parseInt(args[1]), settings, errors)) {
            final Thread requests = Threads.startDaemon("aeron-process-pipe", () -> serveRequests(member));
            long reported = 0;
            while (requests.isAlive()) {
                errors.check();
                if (member.snapshots() != reported) {
                    reported = member.snapshots();
                    System.out.println(SNAPSHOTS + reported);
                }
                requests.join(POLL_MS);
            }
        }
    }

    private static void serveRequests(final AeronMember member) {
        try {
            for (int request = System.in.read(); request >= 0; request = System.in.read()) {
                if (request == SNAPSHOT_REQUEST) {
                    member.takeSnapshots();
                } else {
                    member.setPaused(request == PAUSE_REQUEST);
                }
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
