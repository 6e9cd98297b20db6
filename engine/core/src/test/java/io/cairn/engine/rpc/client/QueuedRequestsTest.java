package io.cairn.engine.rpc.client;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.HostAddresses;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A client's queue in front of a member that answers slowly. The test moves the client's clock. */
@Tag("full")
@Timeout(120)
final class QueuedRequestsTest {
    private static final long TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);
    private static final int PUTS = 40;

    private final List<Integer> statuses = new ArrayList<>();
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[50_000]);
    private final Members members = new Members();
    private RemoteAgent agent;
    private EmbeddedClient client;
    private long skippedNs;

    @BeforeEach
    void queuePuts(@TempDir final Path dir) {
        members.launch(dir, false, 1);
        final RemoteSettings settings = new RemoteSettings(List.of(members.target(0)), false, 0, null, null, TIMEOUT_NS, 100 * TIMEOUT_NS, 64,
            1 << 23, 1 << 20, Datagrams.BY_NETWORK, ReadFrom.LEADER, new HostAddresses(InetAddress::getAllByName, System::nanoTime));
        agent = new RemoteAgent(settings, DriverMode.INVOKER, () -> dir.resolve("client"), Throwable::printStackTrace, this::nowNs);
        client = new EmbeddedClient(agent.newLink(LinkKind.STORES, () -> { }, false), null);
        client.listTables();
        awaitReply();
        statuses.clear();
        for (int i = 0; i < PUTS; i++) {
            assertTrue(client.put(AsyncKeyValue.DEFAULT_TABLE, value, 0, 1, value, 0, value.capacity()) >= 0);
        }
        agent.doWork();
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(client, agent::onClose, members);
    }

    @Test
    void shouldNotTimeOutWhileEarlierRequestsAreAnswered() {
        while (client.inFlight() > 0) {
            skippedNs += TIMEOUT_NS * 2 / 3;
            awaitReply();
        }
        assertEquals(Collections.nCopies(PUTS, ReplyStatus.OK), statuses);
        assertTrue(skippedNs > TIMEOUT_NS);
    }

    /** Up to three puts fit the first window, and each late reply to one of them restarts the timeout. */
    @Test
    void shouldEndTheWholeQueueWhenRepliesStop() {
        members.stop(0);
        skippedNs += TIMEOUT_NS / 2;
        Members.await(() -> agent.doWork() == 0);
        for (int i = 0; i < 5; i++) {
            skippedNs += TIMEOUT_NS + 1;
            poll();
        }
        assertEquals(PUTS, statuses.size());
        assertEquals(ReplyStatus.UNAVAILABLE, statuses.get(PUTS - 1));
    }

    private long nowNs() {
        return System.nanoTime() + skippedNs;
    }

    private void awaitReply() {
        Members.await(() -> poll() > 0);
    }

    private int poll() {
        agent.doWork();
        return client.poll((id, status, index, body, offset, length) -> statuses.add(status), PUTS);
    }
}
