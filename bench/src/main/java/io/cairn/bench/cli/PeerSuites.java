package io.cairn.bench.cli;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.Suite;
import io.cairn.bench.peers.cluster.ClusterSuite;
import io.cairn.bench.peers.kv.KvSuite;
import io.cairn.bench.peers.log.LogSuite;
import io.cairn.bench.peers.streams.StreamsSuite;
import io.cairn.bench.peers.streams.TopologySuite;
import picocli.CommandLine;

import java.util.List;

/**
 * The suites of {@code cairn-bench peers} by name, and who of their peers is measured.
 */
final class PeerSuites {
    private static final List<Suite> SUITES = List.of(new LogSuite(), new KvSuite(), new ClusterSuite(), new StreamsSuite(), new TopologySuite());

    private PeerSuites() {
    }

    /** Finds the suite; a name that there is none of does not parse. */
    static Suite named(final String name, final CommandLine commandLine) {
        final List<String> names = SUITES.stream().map(Suite::name).toList();
        DataOptions.require(commandLine, names.contains(name), "--suite " + name + ": there are " + String.join(", ", names));
        return SUITES.get(names.indexOf(name));
    }

    /** The peers that were asked for, and Cairn in any case: without it there is nothing to compare. */
    static List<Peer> pick(final List<Peer> peers, final List<String> only, final CommandLine commandLine) {
        if (only == null) {
            return peers;
        }
        final List<String> names = peers.stream().map(Peer::name).toList();
        for (final String name : only) {
            DataOptions.require(commandLine, names.contains(name), "--only " + name + ": there are " + String.join(", ", names));
        }
        return peers.stream().filter(peer -> peer.isCairn() || only.contains(peer.name())).toList();
    }
}
