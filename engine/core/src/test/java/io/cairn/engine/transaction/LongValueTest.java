package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Jdks;
import io.cairn.fsm.Limits;
import io.cairn.snapshot.store.PageCache;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.transaction.LargeCommitProgram.bytes;
import static io.cairn.engine.transaction.LongValueProgram.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Values that are longer than a ring, a segment or the cache, with the default limits. */
@Tag("full")
@Timeout(300)
final class LongValueTest {
    private static final int VALUE_BYTES_MAX = Limits.COMMIT_BYTES_MAX - 1_280;
    private static final byte[] KEY = bytes(1);
    private static final UnsafeBuffer KEY_BUFFER = new UnsafeBuffer(KEY);
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    private Path dir;

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).set("durability", "os");
    }

    private static void assertSame(final byte[] expected, final byte[] actual) {
        assertEquals(-1, Arrays.mismatch(expected, actual));
    }

    private static String assertRefused(final int status, final Executable call) {
        final KeyValueException refusal = assertThrows(KeyValueException.class, call);
        assertEquals(status, refusal.status(), refusal::getMessage);
        return refusal.getMessage();
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "single", "shared", "dedicated", "invoker"})
    void shouldWriteAndReadAValueBeyondTheRingsInEveryWay(final String mode) {
        final byte[] first = value(2_200_000);
        final byte[] second = value(2_300_000);
        try (Cairn store = Cairn.open(context().set("threading.mode", mode))) {
            store.put(bytes(0), KEY);
            assertTrue(store.putIfAbsent(KEY, first));
            assertTrue(store.compareAndSet(KEY, first, second, DAY));
            assertFalse(store.write(new WriteBatch().ifEqual(KEY, first).delete(KEY)).isApplied());
            store.runTransaction(tx -> tx.put(bytes(2), tx.get(KEY)));
            assertSame(second, store.get(bytes(2)));

            final UnsafeBuffer target = new UnsafeBuffer(new byte[second.length]);
            assertEquals(second.length, store.getInto(KEY_BUFFER, 0, KEY.length, target, 0, target.capacity()));
            assertSame(second, target.byteArray());
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                for (final byte[] expected : List.of(KEY, second, second)) {
                    assertSame(expected, rows.next().value());
                }
            }

            // A read that follows an asynchronous write goes through the rings.
            for (final Function<KeyValueTable, byte[]> read : List.<Function<KeyValueTable, byte[]>>of(
                table -> table.get(KEY),
                table -> table.multiGet(List.of(bytes(0), KEY, bytes(2))).get(1),
                table -> table.scan(KeyRange.all()).get(1).value())) {
                first[0]++;
                store.putAsync(KEY, first);
                assertSame(first, read.apply(store));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldKeepTheOrderOfMoreLongCallsThanMayWaitAtOnce(final String mode) {
        final byte[] value = value(23_000_000);
        try (Cairn store = Cairn.open(context().set("threading.mode", mode).set("snapshot.trigger.ratio", "0"))) {
            final List<CompletableFuture<Long>> puts = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                value[0] = (byte)i;
                puts.add(store.putAsync(KEY, value));
                puts.add(store.putAsync(bytes(0), bytes(i)));
            }
            final List<CompletableFuture<Integer>> gets =
                IntStream.range(0, 4).mapToObj(i -> store.getAsync(KEY).thenApply(found -> Arrays.mismatch(value, found))).toList();
            final List<Long> indexes = puts.stream().map(CompletableFuture::join).toList();
            assertEquals(indexes.stream().sorted().toList(), indexes);
            gets.forEach(get -> assertEquals(-1, get.join()));
        }
    }

    /** From a page on, the header of an expiring value is written apart from it. From 16 MiB on, so is that of any other. */
    @Test
    void shouldKeepValuesAroundTheLengthsAtWhichTheirHeadersAreWrittenApart() {
        try (Cairn store = Cairn.open(context())) {
            for (int length = 4_050; length < 8_250; length += 29) {
                store.put(KEY, value(length), DAY);
                assertArrayEquals(value(length), store.get(KEY));
                assertTrue(store.getRow(KEY).expiryMs() < Long.MAX_VALUE);
            }
            for (final int length : new int[] {(1 << 24) - 1, 1 << 24}) {
                final byte[] value = value(length);
                store.put(KEY, value);
                assertSame(value, store.get(KEY));
            }
        }
    }

    @Test
    void shouldTakeTheLongestValueIntoASmallCacheAndRefuseALongerOne() {
        final byte[] key = value(1_024);
        final byte[] value = value(VALUE_BYTES_MAX);
        try (Cairn store = Cairn.open(context().set("state.cache.size", "8m"))) {
            final long index = store.put(KEY, KEY);
            assertRefused(ApplyStatus.VALUE_TOO_LONG, () -> store.put(KEY, new byte[VALUE_BYTES_MAX + 1]));
            assertRefused(ReplyStatus.TOO_LARGE, () -> store.put(KEY, new byte[Limits.COMMIT_BYTES_MAX]));
            assertTrue(Stream.of(dir.resolve("wal").toFile().listFiles()).mapToLong(File::length).sum() < 8 << 20);
            assertEquals(index + 1, store.put(key, value));
            store.engine().takeSnapshot().join();
        }
        try (Cairn store = Cairn.open(context().set("state.cache.size", "8m"))) {
            assertSame(value, store.get(key));
            try (RowIterator rows = store.iterate(KeyRange.prefix(key))) {
                assertSame(value, rows.next().value());
            }
            assertTrue(EngineAccess.storage(store.engine()).cache().usedBytes() < 24 << 20);
            assertTrue(store.delete(key));
        }
    }

    @Test
    void shouldCarryLongCommandsAndRepliesOfTheAllocationFreeClient() {
        final UnsafeBuffer value = new UnsafeBuffer(value(33 << 20));
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", "invoker").set("snapshot.trigger.ratio", "0"));
            AsyncKeyValue plain = engine.newClient();
            AsyncKeyValue inSession = engine.newSessionClient("job")) {
            assertTrue(put(plain, value) >= 0);
            assertEquals(ReplyStatus.BACK_PRESSURED, put(inSession, value));
            assertEquals(List.of("OK"), replies(plain, value));
            value.putByte(0, (byte)7);
            assertTrue(put(inSession, value) >= 0);
            assertEquals(List.of("OK"), replies(inSession, value));
            assertEquals(ReplyStatus.TOO_LARGE, put(plain, new UnsafeBuffer(new byte[Limits.COMMIT_BYTES_MAX + 1])));

            // The second reply finds the first one unread.
            plain.get(0, KEY_BUFFER, 0, KEY.length);
            plain.get(0, KEY_BUFFER, 0, KEY.length);
            assertEquals(List.of("the value", "BACK_PRESSURED"), replies(plain, value));
            plain.get(0, KEY_BUFFER, 0, KEY.length);
            assertEquals(List.of("the value"), replies(plain, value));
        }
    }

    /** Only a garbage collection frees a buffer's address space and page tables, and such a client causes none. */
    @Test
    void shouldReuseTheBuffersOfLongMessages() {
        final Set<ByteBuffer> buffers = Collections.newSetFromMap(new IdentityHashMap<>());
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", "invoker")); AsyncKeyValue client = engine.newClient()) {
            for (int i = 0; i < 8; i++) {
                final UnsafeBuffer value = new UnsafeBuffer(value(2_200_000 + i * 1_000));
                value.putByte(0, (byte)i);
                put(client, value);
                assertEquals(List.of("OK"), replies(client, value));
                client.get(0, KEY_BUFFER, 0, KEY.length);
                while (client.inFlight() > 0) {
                    client.poll((id, status, index, body, offset, length) -> {
                        assertTrue(value.equals(new UnsafeBuffer(body, offset + 1, length - 1)));
                        buffers.add(body.byteBuffer());
                    }, 1);
                }
            }
        }
        assertEquals(1, buffers.size());
    }

    private static long put(final AsyncKeyValue client, final UnsafeBuffer value) {
        return client.put(0, KEY_BUFFER, 0, KEY.length, value, 0, value.capacity());
    }

    private static List<String> replies(final AsyncKeyValue client, final UnsafeBuffer value) {
        final List<String> replies = new ArrayList<>();
        while (client.inFlight() > 0) {
            client.poll((id, status, index, body, offset, length) -> replies.add(
                length > 0 && value.equals(new UnsafeBuffer(body, offset + 1, length - 1)) ? "the value" : ReplyStatus.name(status)), 2);
        }
        return replies;
    }

    @Test
    void shouldRefuseAValueOnANearlyFullDiskAndRecoverItOnceThereWasRoom() {
        final UnsafeBuffer value = new UnsafeBuffer(value(17 << 20));
        try (VolumeRig rig = withDefaultLimits(new VolumeRig(1, 40 << 20))) {
            rig.launch();
            final long index = rig.members[0].appendedIndex();
            assertEquals(ReplyStatus.NO_SPACE, rig.call(client -> put(client, value)));
            assertEquals(index, rig.members[0].appendedIndex());
            assertEquals(ReplyStatus.OK, rig.call(client -> put(client, KEY_BUFFER)));

            rig.disks[0].capacityBytes(128 << 20);
            rig.driveFor(2_000);
            assertEquals(ReplyStatus.OK, rig.call(client -> put(client, value)));
            rig.crash(0, true);
            rig.launch(0);
            assertEquals(ReplyStatus.OK, rig.call(client -> client.write(new WriteBatch().ifEqual(KEY, value.byteArray()).delete(KEY))));
        }
    }

    @Test
    void shouldNeedNoMemoryForTheWholeValueToWriteOrReadIt() {
        final byte[] value = value(17 << 20);
        final PageCache[] cache = new PageCache[1];
        final LongAccumulator usedBytes = new LongAccumulator(Math::max, 0);
        try (VolumeRig rig = withDefaultLimits(new VolumeRig(1, 256 << 20).set("state.cache.size", "2m"))) {
            rig.memoryBytes = 0;
            rig.afterEntry = (storage, entry) -> cache[0] = storage.cache();
            rig.launch().load(1);
            rig.disks[0].observer((number, operation, path) -> usedBytes.accumulate(cache[0].usedBytes()));
            assertEquals(ReplyStatus.OK, rig.call(client -> put(client, new UnsafeBuffer(value))));
            assertTrue(usedBytes.get() < 8 << 20, usedBytes + " bytes to write");

            rig.await(rig.members[0].compact());
            try (KeyValueStore store = rig.members[0].keyValueStore()) {
                assertSame(value, store.get(KEY));
                assertSame(value, store.page(KeyRange.prefix(KEY)).rows().get(0).value());
                assertTrue(cache[0].usedBytes() < 8 << 20, cache[0].usedBytes() + " bytes to read");
            }
        }
    }

    private static VolumeRig withDefaultLimits(final VolumeRig rig) {
        Stream.of("wal.record.max", "wal.segment.size", "ingress.ring.size", "reply.ring.size").forEach(key -> rig.set(key, "auto"));
        return rig.set("state.memory.max", "256m");
    }

    @Test
    void shouldTellThatAClusterHasLowerLimits() {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
                assertTrue(assertRefused(ApplyStatus.VALUE_TOO_LONG, () -> store.put(KEY, new byte[1_700_000])).contains("a cluster takes 1.5 MiB"));
                assertTrue(assertRefused(ReplyStatus.TOO_LARGE, () -> store.put(KEY, new byte[3_000_000])).contains("a cluster takes 1,570 KiB"));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"callers, 256m, true, stored", "shared, 256m, false, stored", "callers, 110m, true, refused"})
    void shouldStoreSixtyMegabytesInASmallHeapOrRefuseThem(final String mode, final String heap, final boolean hasNativeCode, final String outcome)
        throws IOException, InterruptedException {
        final Path libraries = hasNativeCode ? dir : Files.createFile(dir.resolve("no-directory"));
        final Process child = new ProcessBuilder(
            Jdks.CURRENT.resolve("bin/java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:+UseG1GC", "-Xmx" + heap,
            "-XX:TieredStopAtLevel=1", "-Djffi.extract.dir=" + libraries, "-cp", System.getProperty("java.class.path"),
            LongValueProgram.class.getName(), dir.resolve("data").toString(), mode).redirectErrorStream(true).start();
        try {
            final String output = new String(child.getInputStream().readAllBytes(), UTF_8);
            assertTrue(output.contains("outcome: " + outcome), output);
        } finally {
            child.destroyForcibly().waitFor();
        }
    }
}
