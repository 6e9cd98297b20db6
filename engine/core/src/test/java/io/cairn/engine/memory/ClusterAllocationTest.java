package io.cairn.engine.memory;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.CairnClient;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * In steady state the Sequencer and Applier of leader and followers allocate nothing for a client's puts and gets, including the MACs of their
 * messages.
 *
 * <p>Members allocate once a second to introduce themselves to each other, so the test measures several rounds of a few milliseconds and requires
 * that one of them allocates nothing. A round in which a command failed because of a leader change does not count.
 */
@Timeout(240)
@Tag("full")
@Tag("c2")
final class ClusterAllocationTest {
    private static final int MEMBERS = 3;
    private static final int OPERATIONS = 1_000;
    private static final int WARM_UP_ROUNDS = 40;
    private static final int ROUNDS = 40;
    private static final int WINDOW = 256;

    @TempDir
    Path dir;

    private final ThreadMXBean beans = (ThreadMXBean)ManagementFactory.getThreadMXBean();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[16]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[100]);
    private long answers;
    private long failures;
    private final ReplyHandler handler = (correlationId, status, index, buffer, offset, length) -> {
        answers++;
        if (status != ReplyStatus.OK) {
            failures++;
        }
    };

    @ParameterizedTest
    @CsvSource({
        "os,dedicated,cairn-sequencer cairn-applier,false",
        "os,dedicated,cairn-sequencer cairn-applier,true",
        "group,shared,cairn-sequencer-applier cairn-syncer,false"})
    void shouldAllocateNothingInLeaderAndFollowers(final String durability, final String mode, final String agents, final boolean isGuarded) {
        final SharedSecret secret = isGuarded ? new SharedSecret("a secret of sufficient length".getBytes(UTF_8)) : null;
        final List<Thread> started = new ArrayList<>();
        try (Members members = new Members().cluster(cluster -> cluster.authenticator(secret)).engine(engine -> engine
            .set("durability", durability)
            .set("threading.mode", mode)
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("wal.segment.size", "64m")
            .threadFactory(task -> {
                final Thread thread = new Thread(task);
                thread.setDaemon(true);
                started.add(thread);
                return thread;
            }))) {
            members.launch(dir, true, MEMBERS);
            try (CairnClient client = CairnClient.connect(members.context().authenticator(secret).invoker(true).inFlightMax(WINDOW));
                AsyncKeyValue async = client.newClient()) {
                for (int round = 0; round < WARM_UP_ROUNDS; round++) {
                    run(async);
                }
                final List<Thread> measured = new ArrayList<>(started);
                measured.removeIf(thread -> !List.of(agents.split(" ")).contains(thread.getName()));
                assertEquals(MEMBERS * agents.split(" ").length, measured.size(), "agents of all members");
                final long[] least = leastOfRounds(async, measured);
                for (int i = 0; i < least.length; i++) {
                    final Thread thread = measured.get(i);
                    assertEquals(0, least[i], () -> thread.getName() + " of a member allocated in every round of " + 2 * OPERATIONS + " operations");
                }
            }
        }
    }

    private long[] leastOfRounds(final AsyncKeyValue client, final List<Thread> measured) {
        final long[] least = new long[measured.size()];
        Arrays.fill(least, Long.MAX_VALUE);
        for (int round = 0; round < ROUNDS && Arrays.stream(least).anyMatch(bytes -> bytes > 0); round++) {
            final long failed = failures;
            final long[] before = allocated(measured);
            run(client);
            final long[] after = allocated(measured);
            for (int i = 0; i < least.length && failed == failures; i++) {
                least[i] = Math.min(least[i], after[i] - before[i]);
            }
        }
        return least;
    }

    private long[] allocated(final List<Thread> measured) {
        final long[] bytes = new long[measured.size()];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = beans.getThreadAllocatedBytes(measured.get(i).getId());
        }
        return bytes;
    }

    private void run(final AsyncKeyValue client) {
        final long expected = answers + 2L * OPERATIONS;
        for (int i = 0; i < OPERATIONS; i++) {
            key.putLong(8, i % 1_000);
            value.putLong(0, i);
            while (client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 16, value, 0, 100) < 0) {
                client.poll(handler, WINDOW);
            }
            while (client.get(AsyncKeyValue.DEFAULT_TABLE, key, 0, 16) < 0) {
                client.poll(handler, WINDOW);
            }
            client.poll(handler, WINDOW);
        }
        while (answers < expected) {
            client.poll(handler, WINDOW);
        }
    }
}
