package io.cairn.engine.cli.doctor;

import io.cairn.engine.cli.cluster.ClusterConsole;
import io.cairn.engine.cli.doctor.DoctorCommand.Finding;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.PathProbe;
import io.cairn.engine.net.driver.SocketBuffers;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Checks the network from this machine to each cluster member: reachability, path MTU and socket buffers. For the paths between members, it relies on
 * the problems that the members report.
 *
 * @param mtuLength this client's maximum UDP payload, or {@link Datagrams#BY_NETWORK}.
 */
record NetworkChecks(ClusterConsole console, int mtuLength) {
    /** The largest UDP payload that IPv4 carries over Ethernet without fragmentation. Larger sizes are probed only if they are configured. */
    private static final int ETHERNET_LENGTH = 1_472;
    private static final int MEMBER_PORTS = 3;
    private static final Executor THREAD_PER_TASK = task -> new Thread(task, "cairn-doctor").start();

    List<Finding> findings() {
        final ClusterConsole.View view = console.queryMembers();
        final List<CompletableFuture<List<Finding>>> members = view.members().stream()
            .map(member -> CompletableFuture.supplyAsync(() -> checkMember(member), THREAD_PER_TASK)).toList();
        final List<Finding> findings = new ArrayList<>();
        findings.add(checkBuffers("socket buffers", SocketBuffers.granted(), "this machine"));
        members.forEach(member -> findings.addAll(member.join()));
        if (view.conflict() != null) {
            findings.add(new Finding("cluster id", "the members disagree", view.conflict()));
        }
        if (view.failureReason() == null) {
            findings.add(view.leader() == null ?
                new Finding("leader", "none", "start a majority of the members, and run this check on each to test the paths between them") :
                new Finding("leader", "member " + view.leader().id(), null));
        }
        return findings;
    }

    private List<Finding> checkMember(final ClusterConsole.MemberResult member) {
        final String name = member.id() < 0 ? member.endpoint() : "member " + member.id();
        try {
            final InetSocketAddress address =
                new InetSocketAddress(InetAddress.getByName(Endpoints.host(member.endpoint())), Endpoints.port(member.endpoint()));
            try (PathProbe probe = new PathProbe(address)) {
                return checkMember(name, member, address, probe);
            }
        } catch (final IOException ex) {
            return List.of(new Finding(name, member.endpoint() + " cannot be reached: " + ex.getMessage(), "check its name and the route to it"));
        }
    }

    private List<Finding> checkMember(
        final String name, final ClusterConsole.MemberResult member, final InetSocketAddress address, final PathProbe probe)
        throws IOException {
        final PathProbe.Reply reply = probe.ping();
        final List<Finding> findings = new ArrayList<>(List.of(checkReachability(name, member, reply)));
        if (member.status() != null && !member.status().notice().isEmpty()) {
            findings.add(new Finding(name + " status", "it reports a problem", member.status().notice()));
        }
        if (reply != null) {
            findings.add(checkPathMtu(name + " path MTU", Datagrams.length(mtuLength, address.getAddress()), reply, probe));
            findings.add(checkBuffers(name + " buffers", reply.buffers(), "its host"));
            findings.add(checkMemberPorts(name + " ports", address));
        }
        return findings;
    }

    private static Finding checkReachability(final String name, final ClusterConsole.MemberResult member, final PathProbe.Reply reply) {
        if (member.status() != null) {
            return new Finding(name, member.endpoint() + " answers" + (reply == null ?
                ", but not to probes (as with an external media driver), so its path is not measured" :
                String.format(Locale.ROOT, ", round trip %.1f ms", reply.roundTripNs() / 1e6)), null);
        }
        return reply != null ?
            new Finding(name, member.endpoint() + " is reachable, but this client cannot connect", member.failureReason()) :
            new Finding(name, member.failureReason(), "start it, and let UDP through to " + member.endpoint());
    }

    /**
     * Probes the path MTU against both the client's and the member's datagram size. The member uses the client's size for this client, but its own
     * size for other members.
     */
    private static Finding checkPathMtu(final String check, final int clientLength, final PathProbe.Reply reply, final PathProbe probe)
        throws IOException {
        final int usedMax = Math.max(clientLength, reply.mtuLength());
        final int longest = probe.longestDatagram(Math.max(ETHERNET_LENGTH, usedMax), reply);
        final String found = "datagrams of " + longest + " bytes pass; this client sends " + clientLength + ", the member " + reply.mtuLength();
        if (longest >= usedMax) {
            return new Finding(check, found, null);
        }
        if (longest < Datagrams.LENGTH_MIN) {
            return new Finding(check, found, "repair the path: it must carry UDP payloads of at least " + Datagrams.LENGTH_MIN + " bytes");
        }
        final List<String> remedies = new ArrayList<>();
        if (longest < clientLength) {
            remedies.add("give clients here --mtu " + longest + " (CairnClientContext.mtu)");
        }
        if (longest < reply.mtuLength()) {
            remedies.add("if members use this path too, set cluster.mtu=" + longest + " on all of them");
        }
        return new Finding(check, found, String.join("; ", remedies));
    }

    private static Finding checkBuffers(final String check, final SocketBuffers buffers, final String where) {
        return new Finding(check, buffers.toString(), buffers.isLimited() ? buffers.remedy() + " on " + where : null);
    }

    /** Probes the ports that members use for each other. A closed port is not an error, because clients do not need these ports. */
    private static Finding checkMemberPorts(final String check, final InetSocketAddress clientPort) throws IOException {
        final List<String> closed = new ArrayList<>();
        for (int port = clientPort.getPort() + 1; port <= clientPort.getPort() + MEMBER_PORTS; port++) {
            try (PathProbe probe = new PathProbe(new InetSocketAddress(clientPort.getAddress(), port))) {
                if (probe.ping() == null) {
                    closed.add(Integer.toString(port));
                }
            }
        }
        return new Finding(check, closed.isEmpty() ? "the ports for members are open from here" :
            String.join(", ", closed) + " closed from here; only members need them", null);
    }
}
