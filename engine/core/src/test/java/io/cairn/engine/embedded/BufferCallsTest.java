package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * The calls with buffers beside a writer. Each key goes through numbered versions, and a version's number decides its length and every byte, so a
 * reader can tell a torn or stale value from a right one.
 */
final class BufferCallsTest {
    private static final int KEYS = 6;
    private static final int[] KEY_LENGTHS = {1, 8, 17, 300, 1_024, 5_000};
    private static final int DELETED = -1;
    private static final int EXPIRING = 40;
    private static final int[] LENGTHS = {100, 100, 100, 0, 5, DELETED, 3_000, 100, 4_200, EXPIRING, 100, 70_000, 70_000};
    private static final int ROOM_MAX = 70_000;
    private static final int MARGIN = 8;
    private static final long UNTOUCHED = 0x5A5A5A5A5A5A5A5AL;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private final AtomicIntegerArray begun = new AtomicIntegerArray(KEYS);
    private final AtomicIntegerArray acknowledged = new AtomicIntegerArray(KEYS);

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os");
    }

    private static byte[] key(final int key) {
        final byte[] bytes = new byte[KEY_LENGTHS[key]];
        Arrays.fill(bytes, (byte)'k');
        return bytes;
    }

    private static int lengthOf(final int version) {
        return LENGTHS[version % LENGTHS.length];
    }

    private static byte[] value(final int version) {
        final byte[] bytes = new byte[Math.max(0, lengthOf(version))];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte)(version + i % 251);
        }
        return bytes;
    }

    private static MutableDirectBuffer newBuffer(final int kind) {
        final int bytes = ROOM_MAX + 5_000 + 2 * MARGIN;
        return switch (kind % 3) {
            case 0 -> new UnsafeBuffer(ByteBuffer.allocateDirect(bytes + 3), 3, bytes);
            case 1 -> new UnsafeBuffer(new byte[bytes + 3], 3, bytes);
            default -> new ExpandableArrayBuffer(bytes);
        };
    }

    private void write(final KeyValueTable table, final MutableDirectBuffer buffer, final int key, final int version) {
        final int keyLength = KEY_LENGTHS[key];
        final int length = lengthOf(version);
        buffer.putBytes(1, key(key));
        buffer.putBytes(1 + keyLength, value(version));
        begun.set(key, version);
        if (length == DELETED) {
            assertTrue(table.deleteKey(buffer, 1, keyLength));
        } else {
            table.put(buffer, 1, keyLength, buffer, 1 + keyLength, length, length == EXPIRING ? Duration.ofMillis(1) : TimeToLive.NONE);
        }
        acknowledged.set(key, version);
    }

    /** The value goes over the key. */
    private void read(final KeyValueTable table, final MutableDirectBuffer buffer, final int key, final int room) {
        final int end = MARGIN + room;
        final boolean isKeyInRoom = KEY_LENGTHS[key] <= room;
        final int keyOffset = isKeyInRoom ? MARGIN : end + MARGIN;
        buffer.putLong(0, UNTOUCHED);
        buffer.putLong(end, UNTOUCHED);
        buffer.putBytes(keyOffset, key(key));
        final int oldest = acknowledged.get(key);
        final int length = table.getInto(buffer, keyOffset, KEY_LENGTHS[key], buffer, MARGIN, room);
        final int newest = begun.get(key);

        assertEquals(UNTOUCHED, buffer.getLong(0));
        assertEquals(UNTOUCHED, buffer.getLong(end));
        final byte[] found = new byte[length > room ? 0 : Math.max(0, length)];
        buffer.getBytes(MARGIN, found);
        assertTrue(IntStream.rangeClosed(oldest, newest).anyMatch(version -> isResultOf(version, length, room, found)),
            () -> length + " bytes of key " + key + " are none of the versions " + oldest + " to " + newest);
    }

    private static boolean isResultOf(final int version, final int length, final int room, final byte[] found) {
        if (length == -1) {
            return lengthOf(version) == DELETED || lengthOf(version) == EXPIRING;
        }
        return length == lengthOf(version) && (length > room || Arrays.equals(value(version), found));
    }

    private int readUntilClosed(final KeyValueTable table, final int seed) {
        final SplittableRandom random = new SplittableRandom(seed);
        final MutableDirectBuffer buffer = newBuffer(seed);
        for (int reads = 0;; reads++) {
            final int key = random.nextInt(KEYS);
            final int nearLength = Math.min(ROOM_MAX, Math.max(0, lengthOf(begun.get(key)) - random.nextInt(2)));
            try {
                read(table, buffer, key, random.nextBoolean() ? ROOM_MAX : nearLength);
            } catch (final KeyValueException ex) {
                assertTrue(ex.status() == ReplyStatus.CLOSED || ex.status() == ReplyStatus.UNKNOWN, ex::toString);
                return reads;
            }
        }
    }

    /** With a cache of 4m the state does not fit, so puts go to the write buffer. */
    @ParameterizedTest
    @CsvSource({"callers,64m,false", "callers,4m,false", "callers,4m,true", "shared,64m,false"})
    void shouldReadOnlyWholeVersionsBesideAWriterAndAClose(final String mode, final String cacheSize, final boolean hasTimeout) throws Exception {
        final EngineContext context = context().set("threading.mode", mode).set("state.cache.size", cacheSize);
        final List<CompletableFuture<Integer>> readers;
        try (Cairn cairn = Cairn.open(context)) {
            IntStream.range(0, 64).forEach(i -> cairn.put(new byte[] {(byte)i}, new byte[100_000]));
            cairn.createTable("versions");
            final KeyValueTable table = (hasTimeout ? cairn.withTimeout(Duration.ofMinutes(1)) : cairn).table("versions");
            final MutableDirectBuffer buffer = newBuffer(0);
            IntStream.range(0, KEYS).forEach(key -> write(table, buffer, key, 0));
            readers = IntStream.range(0, 3).mapToObj(seed -> CompletableFuture.supplyAsync(
                () -> readUntilClosed(table, seed), task -> new Thread(task).start())).toList();
            for (int i = KEYS; i < KEYS * 100 * LENGTHS.length; i++) {
                write(table, buffer, i % KEYS, i / KEYS);
            }
        }
        for (final CompletableFuture<Integer> reader : readers) {
            reader.get(1, TimeUnit.MINUTES);
        }
        try (Cairn cairn = Cairn.open(context())) {
            for (int key = 0; key < KEYS; key++) {
                assertArrayEquals(value(acknowledged.get(key)), cairn.table("versions").get(key(key)));
                read(cairn.table("versions"), newBuffer(key), key, ROOM_MAX);
            }
        }
    }

    @Test
    void shouldBeFoundThroughAnIndexLikeOtherRawWrites() {
        final Index<String, String> byText = Index.of("text", KeyCodec.STRING, text -> text);
        final UnsafeBuffer rows = new UnsafeBuffer("aXbYcX".getBytes(StandardCharsets.US_ASCII));
        try (Cairn cairn = Cairn.open(context())) {
            final TypedTable<String, String> table = cairn.table("texts", KeyCodec.STRING, Codec.STRING, List.of(byText));
            table.put("b", "X");
            table.raw().put(rows, 0, 1, rows, 1, 1);
            table.raw().put(rows, 2, 1, rows, 3, 1);
            cairn.write(new WriteBatch().put(table.raw().id(), rows, 4, 1, rows, 5, 1, NO_EXPIRY));
            assertEquals(List.of(Map.entry("a", "X"), Map.entry("c", "X")), table.by(byText).findAll("X"));

            assertTrue(table.raw().deleteKey(rows, 0, 1));
            assertEquals(List.of(Map.entry("c", "X")), table.by(byText).findAll("X"));
            assertEquals(List.of(Map.entry("b", "Y")), table.by(byText).findAll("Y"));
        }
    }

    @Test
    @Tag("full")
    void shouldNotAnswerFromTheStateOfAMemberThatGetsNoReadIndex() {
        final UnsafeBuffer buffer = new UnsafeBuffer(key(0));
        try (Members members = new Members()) {
            members.launch(dir, false, 2);
            final int leader = members.leader();
            try (KeyValueStore writer = members.engine(leader).keyValueStore()) {
                writer.put(key(0), key(0));
            }
            final KeyValueStore follower = members.engine(1 - leader).keyValueStore();
            assertEquals(1, follower.getInto(buffer, 0, 1, buffer, 0, 1));
            members.stop(leader);
            Members.await(() -> !members.engine(1 - leader).isLeader());

            // The interrupt ends the wait for a majority.
            Thread.currentThread().interrupt();
            try {
                assertThrows(KeyValueException.class, () -> follower.getInto(buffer, 0, 1, buffer, 0, 1));
            } finally {
                Thread.interrupted();
            }
        }
    }

    @Test
    void shouldRefuseAPartOutsideItsBufferAndChangeNothing() {
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[16]);
        try (Cairn cairn = Cairn.open(context())) {
            assertEquals("the value's 9 bytes at offset 8 are outside its buffer of 16 bytes",
                assertThrows(IndexOutOfBoundsException.class, () -> cairn.put(buffer, 0, 8, buffer, 8, 9)).getMessage());
            assertThrows(IndexOutOfBoundsException.class, () -> cairn.put(buffer, -1, 8, buffer, 8, 8));
            assertThrows(IndexOutOfBoundsException.class, () -> cairn.deleteKey(buffer, 1, Integer.MAX_VALUE));
            assertThrows(IndexOutOfBoundsException.class, () -> cairn.getInto(buffer, 0, 8, buffer, 8, -1));
            final WriteBatch batch = new WriteBatch().put(buffer, 0, 1, buffer, 0, 0);
            assertThrows(IndexOutOfBoundsException.class, () -> batch.put(buffer, 0, 8, buffer, 8, 9));
            assertThrows(IndexOutOfBoundsException.class, () -> batch.delete(buffer, 9, 8));

            assertTrue(cairn.write(batch).isApplied());
            assertEquals(1, cairn.count());
            assertEquals(0, cairn.getInto(buffer, 0, 1, buffer, 0, 16));
            assertFalse(cairn.deleteKey(buffer, 0, 8));
        }
    }
}
