package io.cairn.engine.net.driver;

import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** A name server of this test's own, which may take for ever. */
@Timeout(60)
final class HostAddressesTest {
    private static final long AGAIN_NS = 1_500_000_000L;

    private final Map<String, byte[][]> names = new ConcurrentHashMap<>();
    private final AtomicInteger lookups = new AtomicInteger();
    private final AtomicLong nowNs = new AtomicLong(1);
    private final CountDownLatch silence = new CountDownLatch(1);
    private final HostAddresses addresses = new HostAddresses(this::find, nowNs::get);

    private InetAddress[] find(final String host) throws UnknownHostException {
        if ("silent".equals(host)) {
            awaitEnd();
        }
        final byte[][] found = names.get(host);
        lookups.incrementAndGet();
        if (found == null) {
            throw new UnknownHostException(host);
        }
        final InetAddress[] addressesOfIt = new InetAddress[found.length];
        for (int i = 0; i < found.length; i++) {
            addressesOfIt[i] = InetAddress.getByAddress(found[i]);
        }
        return addressesOfIt;
    }

    private void awaitEnd() {
        try {
            silence.await();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Until a question of now has been answered, and the answer kept: the first of three may have been asked before, and the third is asked once the
     * second is done with.
     */
    private void awaitLookup() {
        final int before = lookups.get();
        Members.await(() -> {
            placeLater();
            return lookups.get() >= before + 3;
        });
    }

    /** Time goes on with each question: what was looked up is dated when that ends, which may be after this test moved its clock. */
    private String placeLater() {
        nowNs.addAndGet(AGAIN_NS);
        return addresses.resolve("node:9000");
    }

    @Test
    void shouldAskNobodyForAnAddress() {
        assertEquals("10.0.0.1:9000", addresses.resolve("10.0.0.1:9000"));
        assertEquals("[::1]:9000", addresses.resolve("[::1]:9000"));
        assertEquals(0, lookups.get());
    }

    @Test
    void shouldNotWaitForANameServerNorLetOneNameWaitForAnother() {
        names.put("node", new byte[][] {{10, 0, 0, 1}});
        assertNull(addresses.resolve("silent:9000"));
        Members.await(() -> "10.0.0.1:9010".equals(addresses.resolve("node:9010")));
        assertNull(addresses.resolve("silent:9000"));
        silence.countDown();
    }

    @Test
    void shouldFollowAHostThatMovesAndKeepOneThatIsForgotten() {
        names.put("node", new byte[][] {{10, 0, 0, 1}});
        Members.await(() -> "10.0.0.1:9000".equals(addresses.resolve("node:9000")));
        names.remove("node");
        awaitLookup();
        assertEquals("10.0.0.1:9000", addresses.resolve("node:9000"));
        names.put("node", new byte[][] {{10, 0, 0, 2}, {10, 0, 0, 1}});
        awaitLookup();
        assertEquals("10.0.0.1:9000", addresses.resolve("node:9000"));
        names.put("node", new byte[][] {{32, 1, 13, -72, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7}});
        Members.await(() -> "[2001:db8:0:0:0:0:0:7]:9000".equals(placeLater()));
    }
}
