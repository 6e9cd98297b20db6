package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** The clients make no request, and their listener throws. */
@Tag("full")
@Timeout(120)
final class LeaderListenerTest implements LeaderListener {
    @TempDir
    Path dir;

    private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

    @Override
    public void onLeaderLost() {
        calls.add("lost on " + Thread.currentThread().getName());
        throw new IllegalStateException("from the listener");
    }

    @Override
    public void onLeaderRegained() {
        calls.add("regained");
    }

    @Test
    void shouldReportALostQuorumButNoFailover() throws InterruptedException {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            members.awaitEqualStates();
            try (CairnClient client = CairnClient.connect(members.context().livenessTimeout(Duration.ofSeconds(3)).leaderListener(this))) {
                final int first = members.leader();
                members.stop(first);
                assertNull(calls.poll(5, TimeUnit.SECONDS));
                final int follower = 3 - first - members.leader();
                members.stop(follower);
                assertEquals("lost on cairn-leader-listener", calls.take());
                members.launch(follower);
                assertEquals("regained", calls.take());
                assertEquals("from the listener", client.lastError().getMessage());
            }
        }
        assertNull(calls.poll());
    }

    @Test
    void shouldReportADeadPathWithinTheDutyCycleOfAnInvoker() {
        try (DistantMember member = new DistantMember(dir, engine -> { });
            CairnClient client = CairnClient.unconnected(member.context().invoker(true).leaderListener(this))) {
            member.relay.drop(port -> true);
            Members.await(() -> client.doWork() >= 0 && !calls.isEmpty());
            assertEquals("lost on " + Thread.currentThread().getName(), calls.poll());
            member.relay.drop(port -> false);
            Members.await(() -> client.doWork() >= 0 && !calls.isEmpty());
            assertEquals("regained", calls.poll());
        }
    }
}
