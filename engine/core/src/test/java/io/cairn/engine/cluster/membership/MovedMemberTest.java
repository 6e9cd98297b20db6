package io.cairn.engine.cluster.membership;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

/** Members that are removed and come back at another address, over UDP, where the handshake too must find that address. */
@Tag("full")
final class MovedMemberTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    private final int port = Members.freePorts(40);
    private final int[] ports = {port, port + 10, port + 20};
    private final StorageEngine[] engines = new StorageEngine[3];
    private Consumer<ClusterContext> protection = cluster -> { };

    @AfterEach
    void close() {
        CloseHelper.closeAll(engines);
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + ports[id];
    }

    private void launch(final int id, final boolean bootstraps) {
        final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(bootstraps);
        for (int member = 0; member < (bootstraps ? 2 : 3); member++) {
            cluster.member(member, endpoint(member));
        }
        protection.accept(cluster);
        engines[id] = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("member-" + id)).profile("small").cluster(cluster));
    }

    /** Starts two voters and a learner. */
    private void found() {
        for (int id = 0; id < engines.length; id++) {
            launch(id, id < 2);
        }
        change(MemberChange.ADD_LEARNER, 2);
        Members.await(() -> isReady(0) && isReady(1) && isReady(2));
    }

    private boolean isReady(final int id) {
        return EngineAccess.control(engines[id]).condition() == MemberCondition.READY;
    }

    private void stop(final int id) {
        engines[id].close();
        engines[id] = null;
    }

    private void wipe(final int id) {
        stop(id);
        IoUtil.delete(dir.resolve("member-" + id).toFile(), false);
    }

    private MemberStatus status(final StorageEngine engine) {
        final CompletableFuture<MemberStatus> status = new CompletableFuture<>();
        EngineAccess.control(engine).submit(() -> status.complete(EngineAccess.control(engine).status()));
        return status.join();
    }

    private boolean testLeader(final Predicate<StorageEngine> condition) {
        return Arrays.stream(engines).anyMatch(engine -> engine != null && engine.isLeader() && condition.test(engine));
    }

    private void change(final int action, final int id) {
        final List<PendingChange.Edit> edits = List.of(new PendingChange.Edit(action, id, action == MemberChange.REMOVE ? "" : endpoint(id)));
        Members.await(() -> testLeader(leader -> {
            final MemberStatus status = status(leader);
            final Membership membership = status.configuration().membership();
            if (membership.isJoint() || membership.isStaging() || status.commitIndex() < status.lastIndex()) {
                return false;
            }
            final MemberControl control = EngineAccess.control(leader);
            final boolean isDone = membership.isMember(id) == (action != MemberChange.REMOVE);
            final CompletableFuture<Integer> verdict = new CompletableFuture<>();
            if (!isDone) {
                control.submit(() -> control.changeMembership(new PendingChange(edits, false, (text, code) -> verdict.complete(code))));
                verdict.join();
            }
            return isDone;
        }));
    }

    /** Member 2 misses the move of member 1. Then it loses its disk, and replays the configurations with the old address. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCatchUpWithALeaderThatHasMoved(final boolean usesTls) {
        if (usesTls) {
            final TestCa ca = new TestCa("ca");
            final TlsSettings files = ca.member().save(dir, "member", ca);
            protection = cluster -> cluster.tls(files.caFile(), files.certificateFile(), files.keyFile());
        } else {
            protection = cluster -> cluster.authenticator(new SharedSecret("a secret of the test cluster".getBytes(UTF_8)));
        }
        found();
        stop(2);
        change(MemberChange.REMOVE, 1);
        wipe(1);
        ports[1] = port + 30;
        launch(1, false);
        change(MemberChange.ADD, 1);
        Members.await(() -> {
            EngineAccess.control(engines[0]).submit(() -> EngineAccess.control(engines[0]).transferLeadership(1));
            return status(engines[0]).leader() == 1 && engines[1].isLeader();
        });

        launch(2, false);
        awaitCaughtUp(2);
        wipe(2);
        launch(2, false);
        awaitCaughtUp(2);
    }

    private void awaitCaughtUp(final int id) {
        Members.await(() -> isReady(id) && endpoint(1).equals(status(engines[id]).configuration().endpoint(1)));
    }

    @Test
    void shouldSendLocalReadsOfARemovedMemberToAnother() {
        found();
        try (CairnClient writing = CairnClient.connect(client(endpoint(0))); KeyValueStore store = writing.keyValueStore();
            CairnClient reading = CairnClient.connect(localClient()); KeyValueStore view = reading.keyValueStore()) {
            store.put(KEY, new byte[] {1});
            Members.await(() -> view.get(KEY) != null);
            change(MemberChange.REMOVE, 2);
            store.put(KEY, new byte[] {2});
            Members.await(() -> view.get(KEY)[0] == 2);
        }
        Members.await(() -> engines[0].appliedIndex() == engines[1].appliedIndex());
        try (CairnClient reading = CairnClient.connect(localClient()); KeyValueStore view = reading.keyValueStore()) {
            assertArrayEquals(new byte[] {2}, view.get(KEY));
        }
    }

    private CairnClientContext localClient() {
        return client(endpoint(2) + "," + endpoint(0)).readFrom(ReadFrom.LOCAL);
    }

    private static CairnClientContext client(final String endpoints) {
        return new CairnClientContext().bufferLength(1 << 20).cluster(endpoints);
    }
}
