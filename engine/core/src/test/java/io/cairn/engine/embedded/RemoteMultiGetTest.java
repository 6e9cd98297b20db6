package io.cairn.engine.embedded;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

@Tag("full")
@Timeout(300)
final class RemoteMultiGetTest {
    private static final int VERSIONS_PER_CLIENT = 32;
    private static final int VALUE_BYTES = 30_000;

    @Test
    void shouldWaitForAFreeVersionIfWritesKeepComingBetweenItsReplies(@TempDir(factory = MemoryDirectory.class) final Path dir) throws Exception {
        final List<byte[]> keys = IntStream.range(0, 600).mapToObj(i -> ("key" + i).getBytes(US_ASCII)).toList();
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context().timeout(Duration.ofMinutes(2)));
                KeyValueStore store = client.keyValueStore(); KeyValueStore writer = members.engine(members.leader()).keyValueStore()) {
                keys.forEach(key -> store.put(key, new byte[VALUE_BYTES]));
                final List<KeyValueStore> pins = Stream.generate(store::pin).limit(VERSIONS_PER_CLIENT).toList();
                final FutureTask<List<byte[]>> read = new FutureTask<>(() -> store.multiGet(keys));
                final Thread reader = new Thread(read);
                reader.start();
                for (int writes = 1; !read.isDone() && (writes % 100 != 0 || !isPinning(reader)); writes++) {
                    writer.putAsync(new byte[2], new byte[0]);
                    LockSupport.parkNanos(TimeUnit.MICROSECONDS.toNanos(50));
                }
                CloseHelper.closeAll(pins);
                assertEquals(keys.size(), read.get().stream().filter(value -> value.length == VALUE_BYTES).count());
            }
        }
    }

    /** The brief pins of a long read come first, and do not wait. */
    private static boolean isPinning(final Thread reader) {
        final List<String> methods = Arrays.stream(reader.getStackTrace()).map(StackTraceElement::getMethodName).toList();
        return methods.contains("tryPin") && !methods.contains("tryLongRead");
    }
}
