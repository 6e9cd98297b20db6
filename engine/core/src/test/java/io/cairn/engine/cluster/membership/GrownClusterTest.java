package io.cairn.engine.cluster.membership;

import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Proposal;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** The member that bootstrapped a cluster, which has grown since, loses its disk and finds the cluster again through authentication. */
@Tag("full")
final class GrownClusterTest {
    @TempDir
    Path dir;

    private final int port = Members.freePorts(20);

    private String endpoint(final int id) {
        return "127.0.0.1:" + (port + 10 * id);
    }

    private StorageEngine launch(final int id) {
        final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(id == 0).member(0, endpoint(0)).member(id, endpoint(id))
            .authenticator(new SharedSecret("a secret of the test cluster".getBytes(UTF_8)));
        return StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("member-" + id)).profile("small").cluster(cluster));
    }

    private int addSecond(final StorageEngine leader) {
        final CompletableFuture<Integer> verdict = new CompletableFuture<>();
        EngineAccess.control(leader).submit(() -> EngineAccess.control(leader).changeMembership(
            new PendingChange(List.of(new PendingChange.Edit(MemberChange.ADD, 1, endpoint(1))), false, (text, code) -> verdict.complete(code))));
        return verdict.join();
    }

    /** The other member seals its introductions with a key that the empty directory has never had. */
    @Test
    void shouldFindItsClusterThroughAuthenticationWhenTheFounderHasLostItsDisk() {
        try (StorageEngine second = launch(1)) {
            try (StorageEngine founder = launch(0)) {
                Members.await(founder::isLeader);
                Members.await(() -> addSecond(founder) == Proposal.ACCEPTED);
                Members.await(() -> EngineAccess.control(second).condition() == MemberCondition.READY);
            }
            IoUtil.delete(dir.resolve("member-0").toFile(), false);
            try (StorageEngine founder = launch(0)) {
                Members.await(() -> founder.historyId() != 0);
                assertEquals(second.historyId(), founder.historyId());
            }
        }
    }
}
