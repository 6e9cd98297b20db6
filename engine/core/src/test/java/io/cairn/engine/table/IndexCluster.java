package io.cairn.engine.table;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three members on simulated disks and one thread, with blocking stores that drive them. */
final class IndexCluster implements AutoCloseable {
    private static final int MEMBERS = 3;

    private final HandDrivenCluster members = new HandDrivenCluster(Path.of("/data"), MEMBERS, MEMBERS);
    private final SimulatedStorageIo[] disks = new SimulatedStorageIo[MEMBERS];
    private final List<StoreGroup> groups = new ArrayList<>();
    /** The duty cycles until the stores' member is killed; negative if no kill is planned. */
    private int cyclesToKill = -1;

    IndexCluster(final long seed, final int featureLevel) {
        // A tick between the reads of a lookup makes it run again.
        members.set("log.tick.interval", "2s");
        advertise(featureLevel);
        for (int id = 0; id < MEMBERS; id++) {
            launch(id, new SimulatedStorageIo(seed + id));
        }
        members.driveUntil("the level is raised", () -> members.status(members.leader()).configuration().featureLevel() == featureLevel);
    }

    void advertise(final int featureLevel) {
        IntStream.range(0, MEMBERS).forEach(id -> members.advertise(id, featureLevel));
    }

    private void launch(final int id, final SimulatedStorageIo disk) {
        disks[id] = disk;
        members.disk(id, disk);
        members.launch(id);
    }

    HandDrivenCluster members() {
        return members;
    }

    /** Returns a store on the present leader. It fails for good once that is killed. */
    KeyValueStore connect() {
        final int id = members.leader();
        final StorageEngine engine = members.member(id);
        final EmbeddedClient client = new EmbeddedClient(EngineAccess.link(engine, () -> members.member(id) == engine, () -> {
            members.cycle();
            if (cyclesToKill >= 0 && cyclesToKill-- == 0) {
                kill(id);
            }
        }), null);
        final StoreGroup group = new StoreGroup(() -> client, TimeUnit.DAYS.toNanos(1), true, true, null, null);
        groups.add(group);
        return group.keyValueStore();
    }

    /** Kills the leader in the middle of a later call. A negative number cancels that. */
    void killLeaderAfter(final int cycles) {
        cyclesToKill = cycles;
    }

    /** The member loses its power, and starts again once another leads. */
    void kill(final int id) {
        final SimulatedStorageIo image = disks[id].afterPowerLoss(members.member(id).appliedIndex());
        members.stop(id);
        disks[id].close();
        members.leader();
        launch(id, image);
    }

    @Override
    public void close() {
        members.close();
        groups.forEach(StoreGroup::close);
        Stream.of(disks).forEach(SimulatedStorageIo::close);
    }
}
