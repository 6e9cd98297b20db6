package io.cairn.engine.memory;

import com.sun.management.ThreadMXBean;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.Members;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * In steady state a member's Sequencer and Applier and the thread of a remote client allocate nothing for puts and gets.
 *
 * <p>Over UDP both media drivers get their own threads here. Aeron's pollers create iterators (32 bytes per cycle), and whether the JIT compiler
 * eliminates them varies between processes.
 */
@Timeout(240)
@Tag("full")
@Tag("c2")
final class RemoteAllocationTest {
    private static final int OPERATIONS = 1_000;
    private static final int WARM_UP_ROUNDS = 40;
    private static final int ROUNDS = 60;
    private static final int WINDOW = 256;

    @TempDir
    Path dir;

    private final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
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
    @ValueSource(booleans = {true, false})
    void shouldAllocateNothingForAPutOrAGetOfARemoteClient(final boolean ipc) {
        final List<Thread> started = new ArrayList<>();
        try (MediaDriver driver = ipc ? null : launchDriver(); Members members = new Members().engine(engine -> engine
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("wal.segment.size", "64m")
            .set("cluster.driver", ipc ? "auto" : "shared")
            .threadFactory(task -> {
                final Thread thread = new Thread(task);
                thread.setDaemon(true);
                started.add(thread);
                return thread;
            }))) {
            members.launch(dir, ipc, 1);
            final CairnClientContext context = members.context().invoker(true).inFlightMax(WINDOW).livenessTimeout(Duration.ofMinutes(1));
            if (driver != null) {
                context.aeronDirectory(Path.of(driver.aeronDirectoryName()));
            }
            try (CairnClient client = CairnClient.connect(context);
                AsyncKeyValue async = client.newClient()) {
                for (int round = 0; round < WARM_UP_ROUNDS; round++) {
                    run(async);
                }
                final Thread member = started.stream().filter(thread -> "cairn-sequencer-applier".equals(thread.getName())).findFirst().orElseThrow();
                long leastOfMember = Long.MAX_VALUE;
                long leastOfClient = Long.MAX_VALUE;
                for (int round = 0; round < ROUNDS && (leastOfMember > 0 || leastOfClient > 0); round++) {
                    final long before = allocated(Thread.currentThread());
                    final long memberBefore = allocated(member);
                    run(async);
                    final long memberAfter = allocated(member);
                    final long after = allocated(Thread.currentThread());
                    leastOfMember = Math.min(leastOfMember, memberAfter - memberBefore);
                    leastOfClient = Math.min(leastOfClient, after - before);
                }
                assertEquals(0, leastOfMember, "the member allocated in every round of " + 2 * OPERATIONS + " operations");
                assertEquals(0, leastOfClient, "the client allocated in every round of " + 2 * OPERATIONS + " operations");
            }
        }
        assertEquals(0, failures);
    }

    private MediaDriver launchDriver() {
        return MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(dir.resolve("client-aeron").toString())
            .threadingMode(ThreadingMode.SHARED)
            .asyncExecutorEnabled(false)
            .clientLivenessTimeoutNs(60_000_000_000L)
            .publicationUnblockTimeoutNs(120_000_000_000L)
            .dirDeleteOnShutdown(true));
    }

    private long allocated(final Thread thread) {
        return threads.getThreadAllocatedBytes(thread.getId());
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
