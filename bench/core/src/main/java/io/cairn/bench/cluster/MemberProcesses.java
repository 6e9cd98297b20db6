package io.cairn.bench.cluster;

import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A bootstrapped cluster of member processes that communicate over loopback UDP. Not thread-safe. */
public final class MemberProcesses implements AutoCloseable {
    private final List<MemberProcess> members = new ArrayList<>();
    private final List<String> addresses;
    private final Path directory;
    private final List<String> arguments;
    private final List<String> jvmFlags;
    private final Relay relay;

    /**
     * Starts the members and waits until all accept clients. A leader may not have been elected yet.
     *
     * @param directory parent of the members' data directories and output files.
     * @param arguments extra arguments for {@code cairn node}.
     * @param timeoutNs how long to wait for each member to become ready.
     */
    public MemberProcesses(final int count, final Path directory, final List<String> arguments, final long timeoutNs) {
        this(count, directory, arguments, MemberProcess.NODE_FLAGS, null, timeoutNs);
    }

    /** The same with other JVM flags than those of {@code cairn node}, and behind a network path unless that is null. */
    public MemberProcesses(
        final int count, final Path directory, final List<String> arguments, final List<String> jvmFlags, final NetworkPath path,
        final long timeoutNs) {
        this.jvmFlags = jvmFlags;
        IoUtil.ensureDirectoryExists(directory.toFile(), "data");
        this.directory = directory;
        this.arguments = arguments;
        addresses = new ArrayList<>(MemberAddresses.findFree(count).list());
        relay = path == null ? null : new Relay(path);
        try {
            IntStream.range(0, count).forEach(id -> add(id, true));
            members.forEach(MemberProcess::start);
            members.forEach(member -> member.awaitReady(timeoutNs));
        } catch (final RuntimeException ex) {
            close();
            throw ex;
        }
    }

    private MemberProcess add(final int id, final boolean bootstraps) {
        final String list = IntStream.range(0, addresses.size()).mapToObj(each -> each + "=" + addresses.get(each)).collect(Collectors.joining(","));
        final List<String> all = new ArrayList<>(arguments);
        if (relay != null) {
            all.addAll(List.of("--bind", relay.addMember(addresses.get(id))));
        }
        members.add(new MemberProcess(id, list, directory, all, jvmFlags, bootstraps));
        return members.get(id);
    }

    /** Starts an additional empty member, which waits to be added to the cluster, and returns its address as HOST:PORT. */
    public String startEmpty() {
        final int id = addresses.size();
        addresses.addAll(MemberAddresses.findFree(1).list());
        add(id, false).start();
        return addresses.get(id);
    }

    /** Returns the members' addresses as HOST:PORT, indexed by member id. */
    public List<String> addresses() {
        return addresses;
    }

    /** Reads a counter from a member's counters file, which puts no load on the member. It is 0 until the member has written that file. */
    public long counter(final int id, final EngineCounter counter) {
        return counter(MemberProcess.dataDirectory(directory, id), counter);
    }

    /** Reads a counter of the node in a data directory, or returns 0 if it has no counters file. */
    public static long counter(final Path dataDirectory, final EngineCounter counter) {
        final Path file = dataDirectory.resolve("counters.dat");
        try (CountersView view = Files.exists(file) ? CountersView.open(file) : null) {
            return view == null ? 0 : view.samples().stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).sum();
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

    /** Returns what the network path has done so far; all zero if there is none. */
    public Relay.Counts datagrams() {
        return relay == null ? new Relay.Counts(0, 0, 0) : relay.counts();
    }

    /** Ends the members with SIGTERM, so that they remove their shared memory. */
    public void terminate() {
        members.stream().filter(MemberProcess::isAlive).forEach(MemberProcess::terminate);
    }

    @Override
    public void close() {
        members.forEach(MemberProcess::close);
        CloseHelper.close(relay);
    }
}
