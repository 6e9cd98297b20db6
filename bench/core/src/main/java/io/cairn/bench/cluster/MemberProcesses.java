package io.cairn.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** A bootstrapped cluster of member processes that communicate over loopback UDP. Not thread-safe. */
public final class MemberProcesses implements AutoCloseable {
    private static final int PORTS = Links.PORTS;

    private final List<MemberProcess> members = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private final Path directory;
    private final List<String> arguments;

    private MemberProcesses(final int count, final Path directory, final List<String> arguments, final List<String> jvmFlags) {
        this.directory = directory;
        this.arguments = arguments;
        final int port = LoopbackPorts.findFree(PORTS * count);
        for (int id = 0; id < count; id++) {
            addresses.add("127.0.0.1:" + (port + PORTS * id));
        }
        final String list = list();
        for (int id = 0; id < count; id++) {
            members.add(new MemberProcess(id, list, directory, arguments, jvmFlags.isEmpty() ? MemberProcess.NODE_FLAGS : jvmFlags));
        }
    }

    private String list() {
        final StringJoiner list = new StringJoiner(",");
        for (int id = 0; id < addresses.size(); id++) {
            list.add(id + "=" + addresses.get(id));
        }
        return list.toString();
    }

    /** Starts an additional empty member, which waits to be added to the cluster, and returns its address as HOST:PORT. */
    public String startEmpty() {
        final int id = addresses.size();
        addresses.add("127.0.0.1:" + LoopbackPorts.findFree(PORTS));
        final MemberProcess blank = MemberProcess.forJoin(id, list(), directory, arguments);
        members.add(blank);
        blank.start();
        return addresses.get(id);
    }

    /** Returns the members' addresses as HOST:PORT, indexed by member id. */
    public List<String> addresses() {
        return addresses;
    }

    public Path dataDirectory(final int id) {
        return MemberProcess.dataDirectory(directory, id);
    }

    /**
     * Starts the members and waits until all accept clients. A leader may not have been elected yet.
     *
     * @param directory parent of the members' data directories and output files.
     * @param arguments extra arguments for {@code cairn node}.
     * @param jvmFlags the JVM flags of each process, or an empty list for the launcher's defaults.
     * @param timeoutNs how long to wait for each member to become ready.
     */
    public static MemberProcesses start(
        final int count,
        final Path directory,
        final List<String> arguments,
        final List<String> jvmFlags,
        final long timeoutNs) {
        try {
            Files.createDirectories(directory);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
        final MemberProcesses processes = new MemberProcesses(count, directory, arguments, jvmFlags);
        try {
            processes.members.forEach(MemberProcess::start);
            processes.members.forEach(member -> member.awaitReady(timeoutNs));
            return processes;
        } catch (final RuntimeException ex) {
            processes.close();
            throw ex;
        }
    }

    /** Returns the members, indexed by id. The list is not a copy. */
    public List<MemberProcess> members() {
        return members;
    }

    /** Returns the members' addresses in the format of {@code --cluster}. */
    public String endpoints() {
        return String.join(",", addresses);
    }

    @Override
    public void close() {
        members.forEach(MemberProcess::close);
    }
}
