package io.cairn.engine.cluster.transfer;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.Parity;
import io.cairn.engine.fixture.StableLeader;
import io.cairn.engine.fixture.WordCountMachine;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.Reply;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Snapshot transfer to a member that needs entries which the leader has compacted. Three members with real threads, files and drivers, in one
 * process.
 */
@Timeout(180)
@Tag("full")
final class SnapshotTransferTest {
    private static final int MEMBERS = 3;
    private static final long TIMEOUT_NS = 60_000_000_000L;
    private static final int VALUE_LENGTH = 256;

    @TempDir
    Path dir;

    private MediaDriver driver;
    private final StorageEngine[] members = new StorageEngine[MEMBERS];
    private final String[] endpoints = new String[MEMBERS];
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[16]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[VALUE_LENGTH]);
    private final List<Integer> statuses = new ArrayList<>();
    private final WordCountMachine[] machines = new WordCountMachine[MEMBERS];
    private boolean ipc = true;
    private boolean countsWords;
    /** A new leader begins a transfer of its own, which changes the counters. */
    private boolean needsStableLeader;
    private boolean increments;
    private String rate = "0";

    @AfterEach
    void close() {
        for (final StorageEngine member : members) {
            if (member != null) {
                member.close();
            }
        }
        if (driver != null) {
            driver.close();
        }
    }

    private void launchAll() {
        prepare();
        for (int id = 0; id < MEMBERS; id++) {
            launch(id);
        }
    }

    private void prepare() {
        if (ipc) {
            driver = MediaDriver.launch(new MediaDriver.Context()
                .aeronDirectoryName(dir.resolve("aeron").toString())
                .threadingMode(ThreadingMode.SHARED)
                .asyncExecutorEnabled(false)
                .clientLivenessTimeoutNs(60_000_000_000L)
                .publicationUnblockTimeoutNs(120_000_000_000L)
                .dirDeleteOnShutdown(true));
        }
        final int port = Members.freePorts(10 * MEMBERS);
        for (int id = 0; id < MEMBERS; id++) {
            endpoints[id] = "127.0.0.1:" + (port + 10 * id);
        }
    }

    private void launch(final int id) {
        final ClusterContext cluster = new ClusterContext().memberId(id);
        for (int member = 0; member < MEMBERS; member++) {
            cluster.member(member, endpoints[member]);
        }
        if (ipc) {
            cluster.sharedMemory(dir.resolve("aeron"));
        }
        final EngineContext context = new EngineContext();
        if (needsStableLeader) {
            StableLeader.configure(context);
        }
        if (countsWords) {
            context.stateMachine(WordCountMachine.NAME, () -> {
                machines[id] = new WordCountMachine();
                return machines[id];
            });
        }
        members[id] = StorageEngine.launch(context
            .dataDirectory(dir.resolve("member-" + id))
            .profile("small")
            .failureHandler(Throwable::printStackTrace)
            .set("durability", "os")
            .set("wal.segment.size", "64k")
            .set("wal.record.max", "4k")
            .set("log.trailing.entries", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("snapshot.incremental", "false")
            .set("cluster.snapshot.rate", rate)
            .set("cluster.snapshot.increments", String.valueOf(increments))
            .cluster(cluster));
    }

    private int leader() {
        final int[] found = new int[1];
        await(() -> {
            for (int id = 0; id < MEMBERS; id++) {
                if (members[id] != null && members[id].isLeader()) {
                    found[0] = id;
                    return true;
                }
            }
            return false;
        });
        return found[0];
    }

    private int follower() {
        return (leader() + 1) % MEMBERS;
    }

    private Path snapshots(final int id) {
        return dir.resolve("member-" + id).resolve("snapshots");
    }

    /** Returns true if the member is receiving a snapshot. */
    private boolean isReceiving(final int id) {
        final String[] names = snapshots(id).toFile().list((directory, name) -> name.endsWith(".tmp"));
        return names != null && names.length > 0;
    }

    private int bringAwayBehindTheLog() throws Exception {
        launchAll();
        put(leader(), 0, 500);
        awaitEqualDigests();
        final int away = follower();
        final long held = members[away].appendedIndex();
        stop(away);
        compact(1_000);
        awaitCompactedPast(held + 1);
        return away;
    }

    /** Waits until every running member has compacted its log past the index, because any of them may lead when the stopped one returns. */
    private void awaitCompactedPast(final long index) {
        await(() -> Arrays.stream(members).allMatch(member -> member == null || member.firstIndex() > index));
    }

    private void stop(final int id) {
        members[id].close();
        members[id] = null;
    }

    private String describe() {
        final StringBuilder all = new StringBuilder("waited for a minute");
        for (final StorageEngine member : members) {
            if (member != null) {
                all.append("; leader ").append(member.isLeader()).append(" log ").append(member.firstIndex()).append('-')
                    .append(member.appendedIndex()).append(" committed ").append(member.committedIndex()).append(" applied ")
                    .append(member.appliedIndex()).append(" errors ").append(member.errorCount()).append(' ').append(member.failure());
            }
        }
        return all.toString();
    }

    private void await(final BooleanSupplier condition) {
        final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - deadlineNs < 0, this::describe);
            LockSupport.parkNanos(100_000);
        }
    }

    /** Puts a range of keys. If the leader changes meanwhile, as it can on a busy machine, puts them again through the new leader. */
    private void put(final int leader, final int from, final int count) {
        int asked = leader;
        while (!isPut(asked, from, count)) {
            asked = leader();
        }
    }

    private boolean isPut(final int leader, final int from, final int count) {
        statuses.clear();
        try (AsyncKeyValue client = members[leader].newClient()) {
            for (int i = 0; i < count; i++) {
                key.putLong(8, from + i, ByteOrder.BIG_ENDIAN);
                // Incompressible, because tests count the bytes that are sent.
                new SplittableRandom(from + i).nextBytes(value.byteArray());
                while (client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 16, value, 0, VALUE_LENGTH) < 0) {
                    client.poll(this::onReply, 100);
                    assertNull(members[leader].failure(), "the leader failed");
                }
            }
            await(() -> {
                client.poll(this::onReply, 100);
                return statuses.size() >= count;
            });
        }
        boolean isLed = true;
        for (final int status : statuses) {
            if (status == ReplyStatus.NOT_LEADER || status == ReplyStatus.UNKNOWN) {
                isLed = false;
            } else {
                assertEquals(ReplyStatus.OK, status);
            }
        }
        return isLed;
    }

    private void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        statuses.add(status);
    }

    /** Takes two snapshots on every running member, so that each compacts its log up to the first. */
    private void compact(final int from) throws Exception {
        for (int i = 0; i < 2; i++) {
            put(leader(), from + i * 1_000, 1_000);
            for (final StorageEngine member : members) {
                if (member != null) {
                    final SnapshotManifest manifest = member.takeSnapshot().get(60, TimeUnit.SECONDS);
                    assertTrue(manifest.index() > 0);
                }
            }
        }
    }

    /** Compares the members' digests at one index. Retries if the cluster logs an entry of its own meanwhile, such as a membership change. */
    private void awaitEqualDigests() {
        final Set<StorageEngine.Digest> digests = new HashSet<>();
        await(() -> {
            final long applied = members[leader()].appliedIndex();
            digests.clear();
            for (final StorageEngine member : members) {
                if (member != null && member.appliedIndex() != applied) {
                    return false;
                }
            }
            for (final StorageEngine member : members) {
                if (member != null) {
                    digests.add(member.digest(true));
                }
            }
            return digests.stream().mapToLong(StorageEngine.Digest::index).distinct().count() == 1;
        });
        assertEquals(1, digests.size(), "states at one index differ");
    }

    private void bringBackOneThatWasAway() throws Exception {
        final int away = bringAwayBehindTheLog();
        launch(away);
        try (ChangeStream changes = members[away].subscribe(1)) {
            put(leader(), 10_000, 100);
            awaitEqualDigests();
            assertTrue(members[away].firstIndex() > 1_000, "it got the entries from the log");
            assertEquals(ChangeStream.COMPACTED, changes.poll((index, term, timestampMs, command, offset, length) -> { }, 10));
        }
        // After the installation, the member must be able to take its own snapshots and restart from them.
        for (int i = 0; i < 2; i++) {
            put(leader(), 20_000 + i, 1);
            awaitEqualDigests();
            assertTrue(members[away].takeSnapshot().get(60, TimeUnit.SECONDS).index() > 0);
            stop(away);
            launch(away);
        }
        awaitEqualDigests();
    }

    @Test
    void shouldBringBackAMemberThatNeedsReleasedEntriesOverSharedMemory() throws Exception {
        bringBackOneThatWasAway();
    }

    @Test
    void shouldBringBackAMemberThatNeedsReleasedEntriesOverUdp() throws Exception {
        ipc = false;
        bringBackOneThatWasAway();
    }

    private long counter(final int id, final EngineCounter counter) {
        try (CountersView view = CountersView.open(dir.resolve("member-" + id).resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> counter == sample.counter()).findFirst().orElseThrow().value();
        }
    }

    /** Sums a counter over all members, because any of them may have been the leader that sent the snapshot. */
    private long sum(final EngineCounter counter) {
        return IntStream.range(0, MEMBERS).mapToLong(id -> counter(id, counter)).sum();
    }

    @Test
    void shouldSendNoSnapshotAfterAShortAbsence() throws Exception {
        launchAll();
        compact(0);
        awaitEqualDigests();
        final int away = follower();
        stop(away);
        put(leader(), 5_000, 500);
        launch(away);
        put(leader(), 6_000, 10);
        awaitEqualDigests();
        stop(away);
        for (int id = 0; id < MEMBERS; id++) {
            assertEquals(0, counter(id, EngineCounter.SNAPSHOT_SENT_BYTES));
            assertEquals(0, counter(id, EngineCounter.SNAPSHOTS_INSTALLED));
        }
    }

    @Test
    void shouldCountWhatItSendsAndReceives() throws Exception {
        needsStableLeader = true;
        final int away = bringAwayBehindTheLog();
        launch(away);
        put(leader(), 10_000, 10);
        awaitEqualDigests();
        await(() -> sum(EngineCounter.SNAPSHOTS_SENT) == 1 && counter(away, EngineCounter.SNAPSHOTS_INSTALLED) == 1);
        final long received = counter(away, EngineCounter.SNAPSHOT_RECEIVED_BYTES);
        assertTrue(received > 1_000 * VALUE_LENGTH, () -> "received " + received);
        assertTrue(sum(EngineCounter.SNAPSHOT_SENT_BYTES) >= received);
        assertEquals(0, counter(away, EngineCounter.TRANSFER_DROPPED));
    }

    @Test
    void shouldRefuseToTakeASnapshotBeforeAnythingWasApplied() throws Exception {
        prepare();
        launch(0);
        final ExecutionException refused =
            assertThrows(ExecutionException.class, () -> members[0].takeSnapshot().get(60, TimeUnit.SECONDS));
        assertTrue(refused.getCause().getMessage().contains("no entry was applied here yet"), refused::toString);
    }

    private void takeSnapshots() throws Exception {
        for (final StorageEngine member : members) {
            if (member != null) {
                assertTrue(member.takeSnapshot().get(60, TimeUnit.SECONDS).index() > 0);
            }
        }
    }

    /** Stops a follower, and overwrites a fortieth of the state until the entries that it needs are compacted. Returns its id. */
    private int bringAwayWhileLittleChanges() throws Exception {
        increments = true;
        launchAll();
        put(leader(), 0, 20_000);
        awaitEqualDigests();
        takeSnapshots();
        final int away = follower();
        final long held = members[away].appendedIndex();
        stop(away);
        for (int i = 0; i < 4; i++) {
            put(leader(), 7_000, 500);
            takeSnapshots();
        }
        awaitCompactedPast(held + 1);
        return away;
    }

    private void assertReceivedAnIncrement(final int away) {
        await(() -> counter(away, EngineCounter.INCREMENTS_INSTALLED) == 1);
        assertEquals(0, counter(away, EngineCounter.SNAPSHOTS_INSTALLED));
        assertEquals(0, counter(away, EngineCounter.SNAPSHOT_RECEIVED_BYTES));
        final long received = counter(away, EngineCounter.INCREMENT_RECEIVED_BYTES);
        assertTrue(received > 500 * VALUE_LENGTH && received < 1_500 * VALUE_LENGTH, () -> "received " + received);
    }

    @Test
    void shouldSendOnlyWhatChangedAfterALongAbsence() throws Exception {
        needsStableLeader = true;
        final int away = bringAwayWhileLittleChanges();
        launch(away);
        put(leader(), 7_000, 10);
        awaitEqualDigests();
        assertReceivedAnIncrement(away);
        await(() -> sum(EngineCounter.INCREMENTS_SENT) == 1);
        assertEquals(0, sum(EngineCounter.SNAPSHOT_SENT_BYTES));
        assertTrue(sum(EngineCounter.INCREMENT_SENT_BYTES) >= counter(away, EngineCounter.INCREMENT_RECEIVED_BYTES));
        // The member restarts from the snapshot that it assembled, and catches up from there.
        stop(away);
        launch(away);
        put(leader(), 30_000, 10);
        awaitEqualDigests();
    }

    /** A restarted leader does not know what changed before its newest snapshot, so it must send a full one. */
    @Test
    void shouldSendTheWholeWhenTheLeaderDoesNotKnowWhatChanged() throws Exception {
        needsStableLeader = true;
        final int away = bringAwayWhileLittleChanges();
        for (int id = 0; id < MEMBERS; id++) {
            if (id != away) {
                stop(id);
            }
        }
        for (int id = 0; id < MEMBERS; id++) {
            launch(id);
        }
        put(leader(), 7_000, 10);
        awaitEqualDigests();
        await(() -> counter(away, EngineCounter.SNAPSHOTS_INSTALLED) == 1);
        assertEquals(0, counter(away, EngineCounter.INCREMENT_RECEIVED_BYTES));
        assertTrue(counter(away, EngineCounter.SNAPSHOT_RECEIVED_BYTES) > 20_000 * VALUE_LENGTH);
    }

    /** The member's log continues from the snapshot that it receives, so no entry is discarded. */
    @Test
    void shouldKeepItsLogWhenOnlyItsSnapshotsAreDamaged() throws Exception {
        launchAll();
        put(leader(), 0, 2_000);
        // All snapshots have one index, because a newer one from a peer would let the member compact more of its log.
        awaitEqualDigests();
        for (final StorageEngine member : members) {
            member.takeSnapshot().get(60, TimeUnit.SECONDS);
        }
        final int damaged = follower();
        await(() -> members[damaged].firstIndex() > 1);
        put(leader(), 5_000, 10);
        awaitEqualDigests();
        final long first = members[damaged].firstIndex();
        stop(damaged);
        for (final File snapshot : Objects.requireNonNull(snapshots(damaged).toFile().listFiles())) {
            Parity.delete(snapshot.toPath());
            final Path pages = snapshot.toPath().resolve("pages.dat");
            final byte[] bytes = Files.readAllBytes(pages);
            for (int i = 100; i < bytes.length; i += 4_096) {
                bytes[i] ^= 1;
            }
            Files.write(pages, bytes);
        }
        launch(damaged);
        assertTrue(members[damaged].warnings().stream().anyMatch(warning -> warning.contains("requesting a snapshot from the other members")));
        put(leader(), 6_000, 10);
        awaitEqualDigests();
        assertEquals(first, members[damaged].firstIndex(), "the log was discarded");
    }

    @Test
    void shouldBringBackAMemberThatLostItsDiskWhenTheLogIsGone() throws Exception {
        final int away = bringAwayBehindTheLog();
        IoUtil.delete(dir.resolve("member-" + away).toFile(), false);
        launch(away);
        put(leader(), 5_000, 10);
        awaitEqualDigests();
        assertTrue(members[away].firstIndex() > 1_000, "it got the entries from the log");
    }

    @Test
    void shouldGoOnWhenTheReceiverIsStoppedInTheMiddle() throws Exception {
        rate = "256k";
        final int away = bringAwayBehindTheLog();
        launch(away);
        await(() -> isReceiving(away));
        stop(away);
        launch(away);
        put(leader(), 10_000, 10);
        awaitEqualDigests();
    }

    @Test
    void shouldGetItFromAnotherLeaderWhenTheFirstGoesInTheMiddle() throws Exception {
        rate = "256k";
        final int away = bringAwayBehindTheLog();
        launch(away);
        await(() -> isReceiving(away));
        final int gone = leader();
        stop(gone);
        launch(gone);
        put(leader(), 10_000, 10);
        awaitEqualDigests();
    }

    @Test
    void shouldExchangeAMachineThatBringsItsOwnState() throws Exception {
        countsWords = true;
        launchAll();
        count(50);
        awaitEqualDigests();
        final int away = follower();
        final WordCountMachine before = machines[away];
        stop(away);
        for (int i = 0; i < 2; i++) {
            count(1_000);
            for (final StorageEngine member : members) {
                if (member != null) {
                    assertTrue(member.takeSnapshot().get(60, TimeUnit.SECONDS).index() > 0);
                }
            }
        }
        awaitCompactedPast(100);
        launch(away);
        final WordCountMachine started = machines[away];
        count(5);
        awaitEqualDigests();
        assertTrue(before.isClosed());
        await(started::isClosed);
        assertFalse(machines[away].isClosed());
        stop(away);
        final Reply reply = new Reply().wrap(new UnsafeBuffer(new byte[64]), 0, 64);
        final byte[] word = "word".getBytes(StandardCharsets.UTF_8);
        machines[away].query(new UnsafeBuffer(word), 0, word.length, 0, reply);
        assertEquals(2_055, reply.buffer().getLong(reply.offset()));
    }

    /** Counts words through a client that follows the leader, so that each is counted once even if the leader changes. */
    private void count(final int words) {
        final CairnClientContext context = new CairnClientContext().sharedMemory(dir.resolve("aeron"), 0, 1, 2).timeout(Duration.ofMinutes(1));
        try (CairnClient cluster = CairnClient.connect(context); MachineClient client = cluster.machineClient()) {
            final byte[] word = "word".getBytes(StandardCharsets.UTF_8);
            for (int i = 0; i < words; i++) {
                client.command(word);
            }
        }
    }
}
