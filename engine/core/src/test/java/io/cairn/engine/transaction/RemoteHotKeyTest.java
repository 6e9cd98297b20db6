package io.cairn.engine.transaction;

import io.cairn.engine.CairnClient;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.transaction.ChainRig.Task;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;

@Tag("full")
final class RemoteHotKeyTest extends HotKeyRules {
    private final Members members = new Members();
    private CairnClient client;

    @BeforeAll
    void launch(@TempDir final Path dir) {
        members.engine(disk::under).launch(dir, false, 1);
        client = CairnClient.connect(members.context());
        Members.await(() -> members.status(0).configuration().featureLevel() == FeatureLevel.CURRENT);
    }

    @AfterAll
    void close() {
        CloseHelper.closeAll(client, members);
    }

    @Override
    KeyValueStore newStore() {
        return client.keyValueStore();
    }

    @Override
    StorageEngine engine() {
        return members.engine(0);
    }

    @Override
    Leases newLeases() {
        return Leases.of(client);
    }

    @Test
    void shouldCommitEachTransactionOnceWhenTheLeaderStopsUnderAChain(@TempDir final Path dir) throws Exception {
        final List<HeldDisk> disks = List.of(new HeldDisk(), new HeldDisk(), new HeldDisk());
        final Iterator<HeldDisk> unused = disks.iterator();
        try (Members three = new Members()) {
            three.engine(context -> unused.next().under(context)).launch(dir, false, 3);
            try (CairnClient remote = CairnClient.connect(three.context()); KeyValueStore own = remote.keyValueStore()) {
                own.put(HOT, bytes(0));
                final ChainRig chain = new ChainRig(own, HOT);
                // All read first, because a cluster whose fsyncs hang may stop answering reads.
                final Semaphore reads = new Semaphore(0);
                final CompletableFuture<Void> held = new CompletableFuture<>();
                final List<Task<Integer>> tasks = IntStream.range(0, 8).mapToObj(i -> ChainRig.start(() -> own.speculativeTransaction(tx -> {
                    final int sum = chain.increment(tx);
                    reads.release();
                    held.join();
                    return sum;
                }))).toList();
                reads.acquire(tasks.size());
                final int leader = three.leader();
                IntStream.range(0, 3).filter(id -> id != leader).forEach(id -> disks.get(id).hold());
                try {
                    held.complete(null);
                    reads.acquire(tasks.size() - 1);
                    three.stop(leader);
                } finally {
                    disks.forEach(HeldDisk::release);
                }
                final Set<Integer> results = new HashSet<>();
                for (final Task<Integer> task : tasks) {
                    results.add(task.result());
                }
                assertEquals(Set.of(1, 2, 3, 4, 5, 6, 7, 8), results);
                assertEquals(8, number(own.get(HOT)));
            }
        }
    }
}
