package io.cairn.engine.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.raft.MemberCondition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Members and clients that address each other by host name, with a lookup that the test controls. */
@Timeout(240)
@Tag("full")
final class HostNamesTest {
    @TempDir
    Path dir;

    private final Members members = new Members();
    private final Set<String> askers = ConcurrentHashMap.newKeySet();
    private final CountDownLatch end = new CountDownLatch(1);
    private volatile boolean isSilentAboutTheThird;

    @AfterEach
    void close() {
        end.countDown();
        members.close();
    }

    private InetAddress[] find(final String host) throws UnknownHostException {
        askers.add(Thread.currentThread().getName());
        if ("node-2".equals(host) && isSilentAboutTheThird) {
            try {
                end.await();
            } catch (final InterruptedException ex) {
                Thread.currentThread().interrupt();
            }
            throw new UnknownHostException(host);
        }
        return InetAddress.getAllByName("127.0.0.1");
    }

    private String named(final int id) {
        return "node-" + id + members.endpoint(id).substring(members.endpoint(id).indexOf(':'));
    }

    @Test
    void shouldServeWhileTheNameServerSaysNothingOfAMemberThatIsDown() {
        members.cluster(cluster -> {
            for (int id = 0; id < 3; id++) {
                cluster.member(id, named(id));
            }
            EngineInternals.hostLookup(cluster, this::find);
        }).launch(dir, false, 3);
        members.leader();
        members.stop(2);
        isSilentAboutTheThird = true;
        members.restart(0);
        members.restart(1);
        final byte[] key = "key".getBytes(UTF_8);
        final CairnClientContext context = EngineInternals.hostLookup(new CairnClientContext().bufferLength(1 << 20), this::find)
            .timeout(Duration.ofSeconds(80))
            .cluster(named(2) + "," + named(1) + "," + named(0));
        try (CairnClient client = CairnClient.connect(context); KeyValueStore store = client.keyValueStore()) {
            store.put(key, key);
            assertArrayEquals(key, store.get(key));
        }
        // This test's thread launches members, each of which waits for its own name.
        askers.remove(Thread.currentThread().getName());
        assertEquals(Set.of("cairn-names"), askers);
    }

    @Test
    @Tag("full")
    void shouldBeHeardByMembersThatSwappedTheirAddresses() {
        final int[] addressOf = {1, 2, 3};
        final int[] cachedAddressOf = {1, 2, 3};
        members.cluster(cluster -> {
            for (int id = 0; id < 3; id++) {
                cluster.member(id, "node-" + id + members.endpoint(0).substring(members.endpoint(0).indexOf(':')));
            }
            final int[] known = EngineInternals.memberId(cluster) == 2 ? cachedAddressOf : addressOf;
            EngineInternals.hostLookup(cluster, host -> {
                synchronized (this) {
                    return InetAddress.getAllByName("127.0.0." + known[host.charAt(host.length() - 1) - '0']);
                }
            });
        }).launch(dir, false, 3);
        members.leader();
        members.stop(0);
        members.stop(1);
        swapFirstTwo(addressOf);
        members.launch(0);
        members.launch(1);
        members.leader();
        swapFirstTwo(cachedAddressOf);
        Members.await(() -> EngineAccess.control(members.engine(2)).condition() == MemberCondition.READY);
    }

    @Test
    void shouldFollowARollingRestartAlthoughTheClientsNamesStayStale() {
        final Map<String, String> addresses = new ConcurrentHashMap<>();
        members.cluster(cluster -> {
            for (int id = 0; id < 3; id++) {
                cluster.member(id, named(id));
            }
            EngineInternals.hostLookup(cluster, host -> InetAddress.getAllByName(addresses.getOrDefault(host, "127.0.0.1")));
        }).launch(dir, false, 3);
        final byte[] key = "key".getBytes(UTF_8);
        final CairnClientContext context = EngineInternals.hostLookup(new CairnClientContext().bufferLength(1 << 20), this::find).cluster(named(0));
        try (CairnClient client = CairnClient.connect(context); KeyValueStore store = client.keyValueStore()) {
            for (int id = 0; id < 3; id++) {
                final int moved = id;
                store.increment(key, 1);
                members.stop(id);
                addresses.put("node-" + id, "127.0.0.2" + id);
                members.launch(id);
                Members.await(() -> members.remoteClients(moved) == 1);
            }
            assertEquals(4, store.increment(key, 1));
        }
    }

    private synchronized void swapFirstTwo(final int[] addresses) {
        addresses[0] = 2;
        addresses[1] = 1;
    }
}
