package io.cairn.bench.weather;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;
import io.cairn.engine.status.EngineCounter;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Gives each member little more processor time than the leader needs for a hundred {@link Registrant}s. It then pauses the leader, lowers the limit
 * for a while, and restarts the leader. After each, all clients must be served soon, with their leases, and within the manual's shared memory.
 */
final class CpuLimit implements Fault {
    private static final int MEMBERS = 3;
    private static final int CLIENTS = 100;
    /** The limit, and the limit during the dip, as multiples of what the leader uses without one, apart from its compilers. */
    private static final double ENOUGH = 1.25;
    private static final double DIP = 0.1;
    private static final int SAMPLES = 5;
    private static final long SAMPLE_NS = SECONDS.toNanos(2);
    private static final long FAULT_NS = SECONDS.toNanos(10);
    private static final long RECOVERY_NS = SECONDS.toNanos(15);
    private static final long POLL_NS = MILLISECONDS.toNanos(100);
    /** By docs/cluster.md: 16 MiB, 96 and 48 for each other member after a fault, and 6 for each client, of which the trial has one more. */
    private static final long SHARED_MIB_MAX = 16 + (96 + 48) * (MEMBERS - 1) + 6 * (CLIENTS + 1);
    /** Sums the running time of the engine's threads. */
    private static final String PROCESSOR_SCRIPT = "sum=0; for task in /proc/$0/task/*; do "
        + "read name <$task/comm && read ns rest <$task/schedstat && case $name in cairn-*) sum=$((sum + ns));; esac; done 2>/dev/null; echo $sum";

    private final List<Registrant> clients = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private Setup setup;
    private Workload workload;
    private ThreeMembers members;
    private List<ControlGroup> groups;
    private int round;
    private long sharedMib;
    private long sampledNs = System.nanoTime();

    private static List<ControlGroup> groupsOf(final Path directory) {
        return IntStream.range(0, MEMBERS).mapToObj(id -> ControlGroup.of(directory, id)).toList();
    }

    @Override
    public void wrap(final ProcessBuilder trial, final Path directory) throws IOException {
        trial.command().add(1, "-XX:MaxDirectMemorySize=4g");
        for (final ControlGroup group : groupsOf(directory)) {
            group.create();
        }
    }

    @Override
    public void prepare(final Setup trialSetup) {
        setup = trialSetup;
        groups = groupsOf(setup.directory);
        setup.launcher = id -> groups.get(id).launcher();
        setup.compilers = "";
    }

    @Override
    public void begin(final Deployment deployment, final Workload trialWorkload) {
        members = (ThreeMembers) deployment;
        workload = trialWorkload;
    }

    @Override
    public void run(final Deployment deployment) throws IOException {
        workload.stop();
        while (clients.size() < CLIENTS) {
            clients.add(new Registrant(members.cluster(), clients.size()));
        }
        checkServed("the start");
        final double cores = IntStream.range(0, SAMPLES).mapToDouble(i -> measureCores()).sorted().toArray()[SAMPLES / 2];
        System.out.printf(Locale.ROOT, "the leader uses %.3f cores, and each member gets %.3f%n", cores, ENOUGH * cores);
        limit(ENOUGH * cores);
        observe(SAMPLE_NS);
        checkServed("setting the limit");

        final MemberProcess paused = leader();
        paused.pause();
        observe(FAULT_NS);
        paused.resume();
        checkServed("a pause of the leader");

        limit(DIP * cores);
        observe(FAULT_NS);
        limit(ENOUGH * cores);
        checkServed("a dip of the limit");

        final MemberProcess restarted = leader();
        restarted.kill();
        restarted.start();
        checkServed("a restart of the leader");
        members.settle();
        observe(FAULT_NS);
        checkServed("the return of the restarted member");

        for (final ControlGroup group : groups) {
            group.liftLimit();
        }
        if (!failures.isEmpty()) {
            throw new IllegalStateException(failures.get(0));
        }
        clients.parallelStream().forEach(Registrant::close);
        workload.start(deployment.store());
    }

    private MemberProcess leader() {
        final long term = setup.highest(EngineCounter.TERM);
        return members.member(setup.ids().filter(id -> setup.counter(id, EngineCounter.TERM) == term)
            .filter(id -> setup.counter(id, EngineCounter.LEADER) == id).findFirst().orElse(0));
    }

    private double measureCores() {
        final ProcessHandle process = leader().handle();
        final long beforeNs = processorNs(process);
        final long startNs = System.nanoTime();
        Threads.sleep(SAMPLE_NS);
        return (double) (processorNs(process) - beforeNs) / (System.nanoTime() - startNs);
    }

    private static long processorNs(final ProcessHandle process) {
        try {
            return Long.parseLong(Programs.require("sh", "-c", PROCESSOR_SCRIPT, Long.toString(process.pid())).strip());
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void limit(final double cores) throws IOException {
        for (final ControlGroup group : groups) {
            group.limit(cores);
        }
    }

    private void observe(final long durationNs) {
        Threads.await(durationNs, POLL_NS, () -> {
            sampleSharedMemory();
            return false;
        });
    }

    private void checkServed(final String event) {
        final long startNs = System.nanoTime();
        round++;
        clients.forEach(client -> client.write(round));
        final List<Registrant> waiting = new ArrayList<>(clients);
        Threads.await(RECOVERY_NS, POLL_NS, () -> {
            members.requireRunning();
            sampleSharedMemory();
            waiting.removeIf(client -> client.isServed() || client.hasLostLease());
            return waiting.isEmpty();
        });
        final long lost = count(Registrant::hasLostLease);
        final String report = NANOSECONDS.toMillis(System.nanoTime() - startNs) + " ms after " + event + ", " + waiting.size() + " clients wait, "
            + count(client -> !client.isAnswered()) + " of them for a write, and " + lost + " have lost their leases; the term is "
            + setup.highest(EngineCounter.TERM) + ", and a member has had " + sharedMib + " of " + SHARED_MIB_MAX + " MiB in /dev/shm";
        System.out.println(report);
        if (!waiting.isEmpty() || lost > 0 || sharedMib > SHARED_MIB_MAX) {
            failures.add(report);
        }
    }

    private long count(final Predicate<Registrant> condition) {
        return clients.stream().filter(condition).count();
    }

    private void sampleSharedMemory() {
        if (System.nanoTime() - sampledNs > SAMPLE_NS) {
            sampledNs = System.nanoTime();
            members.processes().forEach(process -> sharedMib = Math.max(sharedMib, sharedMibOf(process)));
        }
    }

    /** The buffers are sparse, so only their blocks count. {@code du} fails if one is deleted meanwhile, but still prints the total. */
    private static long sharedMibOf(final ProcessHandle process) {
        try {
            final String directory = Files.readAllLines(Path.of("/proc/" + process.pid() + "/maps")).stream()
                .filter(line -> line.matches(".* /dev/shm/.*/cnc\\.dat")).map(line -> line.substring(line.indexOf('/'), line.lastIndexOf('/')))
                .findFirst().orElse(null);
            return directory == null ? 0 : Long.parseLong(Programs.require("sh", "-c", "du -sm \"$0\" 2>/dev/null | cut -f1", directory).strip());
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    @Override
    public boolean hasTakenEffect(final Setup trialSetup) throws IOException {
        boolean hasThrottled = false;
        for (final ControlGroup group : groups) {
            hasThrottled |= group.hasThrottled();
        }
        return hasThrottled;
    }

    @Override
    public boolean allowsOutage() {
        return true;
    }

    @Override
    public void cleanUp(final Path directory) throws IOException {
        for (final ControlGroup group : groupsOf(directory)) {
            group.remove();
        }
    }
}
