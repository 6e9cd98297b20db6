package io.cairn.engine.readonly;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SmallDisk;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import static io.cairn.engine.fixture.ReleaseFixture.context;
import static io.cairn.engine.readonly.ModelProcess.digest;
import static io.cairn.engine.readonly.ModelProcess.key;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A read-only store beside a writer in the same process, which acts at chosen moments. */
@Timeout(240)
final class BesideWriterTest {
    private static final Set<String> READS = Set.of("list", "open", "read");

    private final SplittableRandom random = new SplittableRandom(1);

    @TempDir
    private Path dir;

    /** Returns the real file system or one of its files, which names each call before it is made. */
    private static <T> T observed(final Class<T> type, final T real, final Consumer<String> onCall) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            onCall.accept(method.getName());
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof StorageFile file ? observed(StorageFile.class, file, onCall) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private KeyValueStore openObserved(final Consumer<String> onCall) {
        final ReadOnlyNode node = ReadOnlyNode.open(dir, EngineInternals.conclude(context(dir)).configuration(),
            observed(StorageIo.class, new MappedStorageIo(), onCall), System::currentTimeMillis, false);
        assertEquals(List.of(), node.warnings(), "the writer's work was taken for damage");
        return EmbeddedKeyValueStore.readOnly(node, node);
    }

    private void overwrite(final KeyValueStore store, final int rows, final int valueBytes) {
        for (int row = 0; row < rows; row += 3) {
            final WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 3; i++) {
                final byte[] value = new byte[valueBytes];
                random.nextBytes(value);
                batch.put(key(row + i), value);
            }
            store.write(batch);
        }
    }

    /** Leaves no snapshot and no segment that was there before. */
    private void replaceAllFiles(final Cairn writer) {
        overwrite(writer, 90, 1_000);
        writer.engine().compact().join();
    }

    @ParameterizedTest
    @ValueSource(strings = {"group", "interval", "os"})
    void shouldKeepItsStateWhileTheWriterGoesOnAndRestarts(final String durability) {
        final KeyValueStore reader;
        final long expected;
        try (Cairn writer = Cairn.open(context(dir).set("durability", durability))) {
            replaceAllFiles(writer);
            overwrite(writer, 30, 100);
            expected = digest(writer);
            reader = openObserved(call -> assertFalse(call.startsWith("lock") || "map".equals(call), call));
            replaceAllFiles(writer);
            assertEquals(Long.toString(ProcessHandle.current().pid()), new MappedStorageIo().lockHolder(dir));
        }
        try (reader; Cairn writer = Cairn.open(context(dir)); KeyValueStore newer = Cairn.openReadOnly(dir)) {
            assertEquals(expected, digest(reader));
            assertEquals(digest(writer), digest(newer));
            assertNotEquals(expected, digest(newer));
        }
    }

    /** Without fsync, the durable index does not give away a log that seems to end early. */
    @Test
    @Tag("full")
    void shouldStartOverWhereverTheWriterOvertakesIt() {
        try (Cairn writer = Cairn.open(context(dir).set("durability", "os"))) {
            replaceAllFiles(writer);
            boolean isOvertaken = true;
            for (int moment = 1; isOvertaken; moment++) {
                overwrite(writer, 60, 1_000);
                final long before = digest(writer);
                final AtomicInteger left = new AtomicInteger(moment);
                try (KeyValueStore reader = openObserved(call -> {
                    if (READS.contains(call) && left.decrementAndGet() == 0) {
                        replaceAllFiles(writer);
                        writer.sync();
                    }
                })) {
                    isOvertaken = left.getAndSet(0) <= 0;
                    assertTrue(List.of(before, digest(writer)).contains(digest(reader)), "at call " + moment);
                    assertTrue(isOvertaken || moment > 50, "only " + moment + " calls");
                }
                if (moment % 2 == 0) {
                    writer.engine().takeSnapshot().join();
                }
            }
        }
    }

    /** A write can be refused in the moment before the reader has noticed the shortage. */
    private boolean tryOverwrite(final KeyValueStore writer) {
        try {
            overwrite(writer, 4_500, 8_000);
            return true;
        } catch (final KeyValueException refusal) {
            assertEquals(ReplyStatus.NO_SPACE, refusal.status());
            return false;
        }
    }

    @Test
    @Tag("full")
    void shouldGiveUpDeletedFilesWhenTheWriterNeedsTheirSpace() throws IOException {
        final SmallDisk disk = new SmallDisk(dir, 100 << 20);
        try (disk; Cairn writer = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).set("durability", "os"))) {
            overwrite(writer, 4_500, 8_000);
            writer.engine().compact().join();
            final long expected = digest(writer);
            final EngineContext small = new EngineContext().dataDirectory(dir.resolve("data")).set("state.cache.size", "8m");
            try (KeyValueStore reader = Cairn.openReadOnly(small)) {
                assertEquals(expected, digest(reader));
                for (int round = 0; round < 3; round++) {
                    Members.await(() -> tryOverwrite(writer));
                }
                for (int i = 0; i < 2; i++) {
                    final String message = assertThrows(EngineException.class, () -> digest(reader)).getMessage();
                    assertTrue(message.contains("gave up files that the writer had deleted; open it again"), message);
                }
            }
        }
    }
}
