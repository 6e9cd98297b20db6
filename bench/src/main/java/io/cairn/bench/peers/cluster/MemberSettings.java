package io.cairn.bench.peers.cluster;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The settings that the members of every product share.
 *
 * @param count the number of members.
 * @param directory parent of the members' data directories.
 * @param isSynced true if a majority must fsync a command before it is acknowledged.
 * @param keys the maximum number of keys in the state.
 * @param inFlightMax the maximum number of commands that the client has in flight.
 * @param book null for the key-value machine. An order book needs members that are processes.
 */
record MemberSettings(int count, Path directory, boolean isSynced, int keys, int keyBytes, int valueBytes, int inFlightMax, Book book) {
    /** Number of members in a cluster that replicates. */
    static final int COUNT = 3;
    /**
     * The shortest election timeout of members in the benchmark's own JVM. The full collection before each phase stops them all, and an election
     * after it would fail the phase. Aeron Cluster's default is longer still.
     */
    static final int IN_PROCESS_ELECTION_SECONDS = 4;

    /** Where the members find the example of {@link BookMachine}, and what the client sends them. */
    record Book(String classPath, OrderFlow flow) {
    }

    MemberSettings(final Path directory, final boolean isSynced, final int keys, final int keyBytes, final int valueBytes, final int inFlightMax) {
        this(COUNT, directory, isSynced, keys, keyBytes, valueBytes, inFlightMax, null);
    }

    /** Returns the JVM flags of a member that is a process. */
    List<String> jvmFlags() {
        return book == null ? MemberProcess.NODE_FLAGS :
            Stream.concat(MemberProcess.NODE_FLAGS.stream(), Stream.of("-D" + BookMachine.CLASS_PATH + '=' + book.classPath)).toList();
    }

    static MemberSettings forTurn(final Turn turn, final int count) {
        final PeersPlan plan = turn.plan();
        return new MemberSettings(
            count, turn.directory(), turn.isSynced(), plan.keys(), plan.keyBytes(), plan.valueBytes(), ClusterPeer.IN_FLIGHT_MAX, null);
    }

    /** Creates a generator for the keys and values of commands. */
    KeyBytes bytes() {
        return new KeyBytes(keyBytes, valueBytes);
    }

    /** Returns Cairn's settings. Automatic snapshots are disabled, because the other products here take snapshots only on request. */
    EngineSettings cairn() {
        return new EngineSettings(null, isSynced ? Durability.GROUP : Durability.OS, null, Map.of(
            ConfigKeys.SNAPSHOT_TRIGGER_ENTRIES.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_BYTES.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_RATIO.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_REPLAY.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_IDLE.name(), "0"));
    }

    Path memberDirectory(final int id) {
        return MemberProcess.dataDirectory(directory, id);
    }

    /** Creates an empty state for a SOFAJRaft member. */
    KeyValueState newState() {
        return new KeyValueState(keys, keyBytes, valueBytes);
    }
}
