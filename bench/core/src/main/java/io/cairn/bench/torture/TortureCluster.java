package io.cairn.bench.torture;

import io.cairn.bench.cluster.Links;
import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.SmallDisk;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.net.tls.TlsRole;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The member processes of a torture run, which come and go, with their links, disks and certificates. The ids and addresses of the original members
 * are never used again, so a client that knows only those has to learn the others. Owned by the thread that controls the run; any thread may call
 * {@link #context}.
 */
final class TortureCluster implements AutoCloseable {
    static final int IDS = 16;
    private static final int BUFFER_LENGTH = 1 << 20;
    private static final long DISK_BYTES = 96L << 20;

    private final Torture.Plan plan;
    private final int port = LoopbackPorts.findFree(Links.PORTS * IDS);
    private final List<String> skipped = new ArrayList<>();

    /** The members, oldest first. */
    private final List<MemberProcess> members = new CopyOnWriteArrayList<>();
    private final Links links;
    private final CertificateFiles certificates;
    private final DiskStalls stalls;

    /** The last member that was removed. It keeps running with its outdated list, as if the operator had forgotten it. */
    private MemberProcess removed;
    private boolean mayMount;
    private SmallDisk disk;
    private int diskOwner = -1;
    private int nextId;

    TortureCluster(final Torture.Plan plan) {
        this.plan = plan;
        IoUtil.ensureDirectoryExists(plan.directory().toFile(), "data");
        links = new Links(plan.directory().resolve("links"), IDS, port);
        certificates = plan.usesTls() ? new CertificateFiles(plan.directory()) : null;
        stalls = plan.faults().contains(FaultKind.STALL) ? compileStalls() : null;
        mayMount = plan.faults().contains(FaultKind.FULL_DISK);
        nextId = plan.members();
        if (certificates == null && plan.faults().contains(FaultKind.CERTIFICATES)) {
            skipped.add("certificates: they need --tls");
        }
    }

    private DiskStalls compileStalls() {
        try {
            return DiskStalls.compile(plan.directory());
        } catch (final IOException ex) {
            skipped.add("stall: its library cannot be compiled here (" + ex.getMessage() + ")");
            return null;
        }
    }

    /** Starts the original members, and waits until they accept clients. */
    void start() {
        mount(Math.floorMod(plan.seed(), plan.members()));
        final List<Integer> ids = IntStream.range(0, plan.members()).boxed().toList();
        ids.forEach(id -> members.add(newProcess(id, ids, true)));
        members.forEach(MemberProcess::start);
        members.forEach(member -> member.awaitReady(Torture.TIMEOUT_NS));
    }

    /** Gives the member the disk that can be filled, unless another has it. */
    private void mount(final int member) {
        try {
            if (mayMount && disk == null) {
                disk = SmallDisk.mount(MemberProcess.dataDirectory(plan.directory(), member), DISK_BYTES);
                diskOwner = member;
            }
        } catch (final IOException ex) {
            skipped.add("full-disk: no small file system can be mounted here (" + ex.getMessage() + ")");
            mayMount = false;
        }
    }

    private MemberProcess newProcess(final int id, final Collection<Integer> ids, final boolean bootstraps) {
        final String list = ids.stream().map(each -> each + "=" + endpoint(each)).collect(Collectors.joining(","));
        final List<String> arguments = new ArrayList<>(plan.arguments());
        arguments.addAll(certificates == null ? List.of() : certificates.addMember(id));
        final List<String> flags = new ArrayList<>(plan.jvmFlags());
        flags.addAll(links.flags(id));
        return new MemberProcess(id, list, plan.directory(), arguments, flags, bootstraps)
            .environment(variables -> variables.putAll(stalls == null ? Map.of() : stalls.environment(id)));
    }

    /** Starts a member with a new id and an empty directory, which waits to be added. */
    MemberProcess startNew() {
        int id;
        do {
            id = nextId;
            nextId = id + 1 < IDS ? id + 1 : plan.members();
        } while (ids().contains(id) || removed != null && removed.id() == id);
        final MemberProcess member = startEmpty(id);
        members.add(member);
        member.awaitReady(Torture.TIMEOUT_NS);
        return member;
    }

    /** Kills the member, and starts it again with an empty directory. */
    void replaceDisk(final MemberProcess member) {
        member.kill();
        unmount(member);
        final MemberProcess empty = startEmpty(member.id());
        members.set(members.indexOf(member), empty);
        empty.awaitReady(Torture.TIMEOUT_NS);
    }

    private MemberProcess startEmpty(final int id) {
        IoUtil.delete(MemberProcess.dataDirectory(plan.directory(), id).toFile(), false);
        mount(id);
        final MemberProcess member = newProcess(id, Stream.concat(ids().stream(), Stream.of(id)).distinct().toList(), false);
        member.start();
        return member;
    }

    /** Records that the member has left the cluster, and stops the one that left before it. */
    void onRemoved(final MemberProcess member) {
        members.remove(member);
        stopRemoved();
        removed = member;
    }

    /** Stops the member that was removed last, if it still runs. */
    void stopRemoved() {
        if (removed != null) {
            stop(removed);
            unmount(removed);
            removed = null;
        }
    }

    /** Stops a member with SIGTERM. Throws if it had already exited, or does not exit cleanly. */
    static void stop(final MemberProcess member) {
        member.requireAlive();
        member.terminate();
        if (member.exitCode() != 0) {
            throw new IllegalStateException(
                "member " + member.id() + " was told to stop and ended with code " + member.exitCode() + ": " + member.tail());
        }
    }

    private void unmount(final MemberProcess member) {
        if (disk != null && diskOwner == member.id()) {
            disk.close();
            disk = null;
        }
    }

    /** Returns true if this kind of fault can be injected in this run. */
    boolean supports(final FaultKind kind) {
        return switch (kind) {
            case PARTITION, LOSS -> plan.members() > 1;
            case FULL_DISK -> mayMount;
            case STALL -> stalls != null;
            case CERTIFICATES -> certificates != null;
            default -> true;
        };
    }

    /** Returns the settings of a client that is given the current members. */
    CairnClientContext context(final TlsRole role) {
        final CairnClientContext context = new CairnClientContext().cluster(endpoints()).bufferLength(BUFFER_LENGTH);
        return certificates == null ? context : certificates.apply(context, role);
    }

    /** Returns the options with which the {@code cairn} tool reaches the current members. */
    List<String> toolArguments() {
        final List<String> tls = certificates == null ? List.of() : certificates.operatorArguments();
        return Stream.concat(Stream.of("--cluster", endpoints()), tls.stream()).toList();
    }

    String endpoints() {
        return ids().stream().map(this::endpoint).collect(Collectors.joining(","));
    }

    String endpoint(final int id) {
        return "127.0.0.1:" + (port + Links.PORTS * id);
    }

    List<Integer> ids() {
        return members.stream().map(MemberProcess::id).toList();
    }

    /** Returns the current members, oldest first. The list is not a copy. */
    List<MemberProcess> members() {
        return members;
    }

    int originalCount() {
        return plan.members();
    }

    boolean hasOriginalMember() {
        return members.get(0).id() < plan.members();
    }

    Links links() {
        return links;
    }

    /** Returns separate links from client processes to the members. The clients have the ids from {@link #IDS} on. */
    Links newClientLinks(final int clients) {
        return new Links(plan.directory().resolve("client-links"), IDS + clients, port);
    }

    CertificateFiles certificates() {
        return certificates;
    }

    DiskStalls stalls() {
        return stalls;
    }

    SmallDisk disk() {
        return disk;
    }

    /** Returns the member whose disk can be filled, or null until a new member has taken that disk over from a removed one. */
    MemberProcess diskOwner() {
        return members.stream().filter(member -> disk != null && member.id() == diskOwner).findFirst().orElse(null);
    }

    /** Returns the kinds of fault that cannot be injected, with the reasons. */
    List<String> skipped() {
        return skipped;
    }

    @Override
    public void close() {
        members.forEach(MemberProcess::close);
        CloseHelper.closeAll(removed, disk);
    }
}
