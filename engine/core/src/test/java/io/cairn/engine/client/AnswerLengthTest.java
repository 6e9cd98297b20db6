package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.config.ConfigException;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.WordCountMachine;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Replies that are longer than one message between client and member. The client gets the complete reply or an error that gives the reason, and the
 * member keeps serving.
 */
@Timeout(240)
@Tag("full")
final class AnswerLengthTest {
    private static final int BUFFER = 1 << 24;

    @TempDir
    Path dir;

    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] key(final int i) {
        return bytes("row/%06d".formatted(i));
    }

    private static void fill(final KeyValueStore store, final int rows, final int valueLength) {
        for (int i = 0; i < rows; i++) {
            store.put(key(i), new byte[valueLength]);
        }
    }

    private static void assertAllRows(final KeyValueStore store, final int rows) {
        final List<Row> found = store.scan(KeyRange.prefix(bytes("row/")));
        assertEquals(rows, found.size());
        for (int i = 0; i < rows; i++) {
            assertArrayEquals(key(i), found.get(i).key());
        }
    }

    /** By default a page fills an eighth of the reply ring, and with its header more than an eighth of the term. */
    @Test
    void shouldScanMoreThanAMessageHolds() {
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context().bufferLength(BUFFER)); KeyValueStore store = client.keyValueStore()) {
            for (int batch = 0; batch < 2; batch++) {
                final WriteBatch rows = new WriteBatch();
                for (int i = 0; i < 2_000; i++) {
                    rows.put(key(2_000 * batch + i), new byte[600]);
                }
                store.write(rows);
            }
            assertAllRows(store, 4_000);
            assertTrue(members.engine(0).isServing());
        }
    }

    /** Either side may have the smaller buffers. */
    @ParameterizedTest
    @CsvSource({"64k, 4k, 16777216, 2000", "16m, 64k, 65536, 5000"})
    void shouldScanThroughTheSmallerOfTwoBuffers(final String term, final String record, final int buffer, final int valueLength) {
        members.engine(engine -> engine.set("cluster.log.term", term).set("wal.record.max", record)).launch(dir, true, 1);
        try (CairnClient client = CairnClient.connect(members.context().bufferLength(buffer).inFlightMax(64));
            KeyValueStore store = client.keyValueStore()) {
            fill(store, 40, valueLength);
            assertAllRows(store, 40);
            for (int i = 0; i < 40; i++) {
                assertEquals(valueLength, store.get(key(i)).length);
            }
        }
    }

    @Test
    void shouldBringManyLongValuesThatWereAskedForAtOnce() {
        members.launch(dir, true, 1);
        try (CairnClient client = CairnClient.connect(members.context().bufferLength(BUFFER)); KeyValueStore store = client.keyValueStore();
            KeyValueStore embedded = members.engine(members.leader()).keyValueStore()) {
            fill(store, 1, 1_000_000);
            for (final KeyValueStore asked : List.of(store, embedded)) {
                final List<CompletableFuture<byte[]>> values = new ArrayList<>();
                for (int i = 0; i < 60; i++) {
                    values.add(asked.getAsync(key(0)));
                }
                values.forEach(value -> assertEquals(1_000_000, asked.await(value).length));
            }
        }
    }

    @Test
    void shouldSayWhenAValueIsLongerThanTheClientCanBeGiven() {
        members.launch(dir, true, 1);
        try (CairnClient client = CairnClient.connect(members.context().bufferLength(1 << 18));
            KeyValueStore store = client.keyValueStore();
            KeyValueStore embedded = members.engine(members.leader()).keyValueStore()) {
            fill(embedded, 1, 100_000);
            final KeyValueException refusal = assertThrows(KeyValueException.class, () -> store.get(key(0)));
            assertEquals(ApplyStatus.REPLY_TOO_LONG, refusal.status());
            assertTrue(refusal.getMessage().contains("bufferLength"), refusal.getMessage());
            store.put(key(0), bytes("short"));
            assertArrayEquals(bytes("short"), store.get(key(0)));
        }
    }

    /** What the application answers is longer than promised, is nothing, or is an exception. */
    @Test
    void shouldEndTheConnectionAndNotTheMemberWhenAnAdministrativeAnswerCannotBeSent() {
        members.engine(engine -> engine.set("cluster.log.term", "64k").set("wal.record.max", "4k"))
            .cluster(cluster -> cluster.adminHandler((buffer, offset, length, answer) -> {
                switch (buffer.getByte(offset)) {
                    case 'l' -> answer.complete(new byte[100_000]);
                    case 'n' -> answer.complete(null);
                    case 't' -> throw new IllegalStateException("the application does not know this");
                    default -> {
                        answer.complete(bytes("once"));
                        answer.complete(bytes("twice"));
                    }
                }
            })).launch(dir, true, 1);
        try (CairnClient client = CairnClient.connect(members.context())) {
            final String tooLong = assertThrows(EngineException.class, () -> client.admin("0", bytes("long"))).getMessage();
            assertTrue(tooLong.contains("100000 bytes") && tooLong.contains("cluster.log.term"), tooLong);
            assertEquals(0, client.admin("0", bytes("nothing")).length);
            final String thrown = assertThrows(EngineException.class, () -> client.admin("0", bytes("throw"))).getMessage();
            assertTrue(thrown.contains("error log"), thrown);
            assertArrayEquals(bytes("once"), client.admin("0", bytes("again")));
            assertTrue(EngineInternals.errors(members.engine(0)).stream().anyMatch(error -> error.contains("does not know this")));
            assertTrue(members.engine(0).isServing());
        }
    }

    @Test
    void shouldServeOnWhenAMachineThrowsAtWhatOneClientAsks() {
        members.engine(engine -> engine.stateMachine(WordCountMachine.NAME, () -> new WordCountMachine().confusedBy("?"))).launch(dir, true, 1);
        try (CairnClient client = CairnClient.connect(members.context()); MachineClient words = client.machineClient()) {
            assertEquals(ReplyStatus.OK, words.command(bytes("bread")).status());
            assertEquals(ReplyStatus.MACHINE_FAILED, assertThrows(KeyValueException.class, () -> words.query(bytes("?"))).status());
            assertEquals(ReplyStatus.MACHINE_FAILED, assertThrows(KeyValueException.class, () -> words.command(bytes("?"))).status());
            assertEquals(ReplyStatus.OK, words.command(bytes("bread")).status());
            assertTrue(EngineInternals.errors(members.engine(0)).stream().anyMatch(error -> error.contains("what is '?'")));
        }
    }

    /** The log was written when longer messages were allowed: the leader says what to do, and leads on. */
    @Test
    void shouldNameAnEntryThatIsLongerThanAnyMessage() {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            for (int id = 0; id < 3; id++) {
                cluster.launch(id);
            }
            cluster.lead(0);
            cluster.put(1);
            cluster.stop(2);
            cluster.put(1);
            cluster.stop(0);
            cluster.stop(1);
            cluster.recordBytesMax(100);
            for (int id = 0; id < 3; id++) {
                cluster.launch(id);
            }
            cluster.driveUntil("the leader says why", () ->
                EngineInternals.errors(cluster.member(cluster.leader())).stream().anyMatch(error -> error.contains("larger cluster.log.term")));
            assertTrue(cluster.member(cluster.leader()).isServing());
            cluster.recordBytesMax(Integer.MAX_VALUE);
            cluster.awaitEqualStates();
        }
    }

    /** Jumbo frames are longer than an eighth of the control stream's term used to be. */
    @Test
    void shouldFoundAClusterWithLongDatagrams() {
        members.engine(engine -> engine.set("cluster.mtu", "65504")).launch(dir, false, 2);
        members.leader();
        try (CairnClient client = CairnClient.connect(members.context().mtu(65_504));
            KeyValueStore store = client.keyValueStore()) {
            fill(store, 3, 100_000);
            assertAllRows(store, 3);
        }
    }

    @ParameterizedTest
    @CsvSource({"wal.record.max, 16384k, at most 16383k", "cluster.mtu, 9000, 8992 is", "cluster.mtu, 480, use 512 or more",
        "cluster.preferred.leaders, '0,x', '''x'''"})
    void shouldRefuseAtTheStartWhatMembersCannotSend(final String key, final String value, final String wayOut) {
        final ConfigException refusal = assertThrows(ConfigException.class, () -> members.engine(engine -> engine.set("cluster.log.term", "256m")
            .set("wal.segment.size", "64m").set("ingress.ring.size", "256m").set("reply.ring.size", "256m").set(key, value)).launch(dir, false, 1));
        assertTrue(refusal.getMessage().contains(key + "=" + value) && refusal.getMessage().contains(wayOut), refusal.getMessage());
    }
}
