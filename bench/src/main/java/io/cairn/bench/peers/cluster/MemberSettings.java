package io.cairn.bench.peers.cluster;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;

import java.nio.file.Path;
import java.util.Map;

/**
 * What members of every product are told.
 *
 * @param directory           gets a directory for each member.
 * @param isForced            whether a majority has forced a command before it is answered.
 * @param keys                that may be in the state.
 * @param inFlightMax         commands that the client may leave unanswered.
 */
record MemberSettings(Path directory, boolean isForced, int keys, int keyBytes, int valueBytes, int inFlightMax) {
    /** Members of every cluster here. */
    static final int COUNT = 3;

    static MemberSettings of(final Turn turn) {
        final PeersPlan plan = turn.plan();
        return new MemberSettings(
            turn.directory(), turn.isForced(), plan.keys(), plan.keyBytes(), plan.valueBytes(), ClusterPeer.IN_FLIGHT_MAX);
    }

    /** The bytes of commands. */
    KeyBytes bytes() {
        return new KeyBytes(keyBytes, valueBytes);
    }

    /** What Cairn is told beside its profile: nobody else here writes a snapshot without being asked. */
    EngineSettings cairn() {
        return new EngineSettings(null, isForced ? Durability.GROUP : Durability.OS, null, Map.of(
            ConfigKeys.SNAPSHOT_TRIGGER_ENTRIES.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_BYTES.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_RATIO.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_REPLAY.name(), "0",
            ConfigKeys.SNAPSHOT_TRIGGER_IDLE.name(), "0"));
    }

    /** Where a member has its data. */
    Path memberDirectory(final int id) {
        return directory.resolve("member-" + id);
    }

    /** An empty state. */
    KeyValueState newState() {
        return new KeyValueState(keys, keyBytes, valueBytes);
    }
}
