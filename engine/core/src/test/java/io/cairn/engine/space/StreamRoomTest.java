package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.versions.RevocableVersion;
import io.cairn.engine.versions.ViewVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** Writes that a read view would have refused succeed beside the version of a stream. */
@Tag("full")
final class StreamRoomTest {
    private static final long VOLUME_BYTES = (2L << 30) / VolumeRig.SCALE;

    private VolumeRig rig;

    @AfterEach
    void close() {
        rig.close();
    }

    private RevocableVersion openStream(final int member, final boolean isAttended) {
        return openStream(member, new StreamRead("reader", isAttended));
    }

    private RevocableVersion openStream(final int member, final StreamRead read) {
        return EngineInternals.positions(rig.members[member]).streams.versions
            .add(new ViewVersion(EngineAccess.readersView(rig.members[member])), read);
    }

    /** Opens a stream whose iterator has been read far, and is read again in each cycle. */
    private RevocableVersion openIterator() {
        final StreamRead read = new StreamRead("reader", false);
        IntStream.range(0, 100_000).forEach(row -> read.onRead());
        rig.check = read::onRead;
        return openStream(0, read);
    }

    private void rewriteBesideIterator(final int rows, final Runnable afterWrites) {
        final RevocableVersion abandoned = openStream(0, false);
        final RevocableVersion reading = openIterator();
        final int[] next = {0};
        assertEquals(ReplyStatus.OK, rig.write(rows, () -> next[0]++, false), rig::describe);
        afterWrites.run();
        rig.driveFor(5_000);
        assertEquals(RevocableVersion.Reason.NO_ROOM, abandoned.endReason());
        assertNull(reading.endReason());

        rig.check = () -> { };
        Members.await(() -> {
            rig.overwrite(10, rows);
            rig.driveFor(100);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            return reading.endReason() != null;
        });
    }

    @Test
    void shouldLeaveAnIteratorItsShareOfTheCacheOnlyWhileItIsRead() {
        rig = new VolumeRig(1, 1L << 40).set("state.cache.size", "8m");
        rig.thresholdScale = 1;
        rig.launch().isSnapshotterBlocked = () -> true;
        rig.load(1_900);
        rewriteBesideIterator(1_900, () -> { });
        rig.isSnapshotterBlocked = () -> false;
    }

    @Test
    void shouldLeaveAnIteratorItsFilesOnlyWhileItIsRead() {
        rig = new VolumeRig(1, 4 * VOLUME_BYTES).launch();
        rig.load(4_000);
        rig.await(rig.members[0].takeSnapshot());
        rewriteBesideIterator(4_000, () -> rig.await(rig.members[0].takeSnapshot()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeleteScatteredRowsOfAFullVolume(final boolean isAttended) {
        rig = new VolumeRig(1, VOLUME_BYTES).launch();
        assertEquals(ReplyStatus.NO_SPACE, rig.fill());
        final RevocableVersion stream = openStream(0, isAttended);
        final int[] next = {0};

        assertEquals(ReplyStatus.OK, rig.write(rig.versions.size() / 4, () -> 4 * next[0]++, true), rig::describe);
        assertEquals(RevocableVersion.Reason.NO_ROOM, stream.endReason());
        rig.verify();
    }

    @Test
    void shouldKeepAStreamAcrossSnapshotsWhileTheVolumeHasRoom() {
        rig = new VolumeRig(1, 4 * VOLUME_BYTES).launch();
        rig.load(2_000);
        rig.await(rig.members[0].takeSnapshot());
        try (RevocableVersion stream = openStream(0, false)) {
            rig.overwrite(4_000, 2_000);
            rig.await(rig.members[0].takeSnapshot());
            rig.driveFor(5_000);
            assertNull(stream.endReason());
        }
    }

    @ParameterizedTest
    @CsvSource({"1, true", "3, false"})
    void shouldRewriteAStateThatTakesMostOfItsLimit(final int members, final boolean isAttended) {
        rig = new VolumeRig(members, 1L << 40).set("state.memory.max", "4m");
        rig.launch().load(2_600);
        final List<RevocableVersion> streams = IntStream.range(0, members).mapToObj(member -> openStream(member, isAttended)).toList();
        final int[] next = {0};

        assertEquals(ReplyStatus.OK, rig.write(2_600, () -> next[0]++, false), rig::describe);
        streams.forEach(stream -> assertEquals(RevocableVersion.Reason.NO_ROOM, stream.endReason()));
    }

    /** A timer is due at every look, as in a cache whose keys expire faster than a tick commits. */
    @Test
    void shouldTakeThePagesOfAStreamWhileKeysKeepExpiring() {
        rig = new VolumeRig(1, 1L << 40).set("state.memory.max", "4m");
        rig.launch().load(2_600);
        final RevocableVersion stream = openStream(0, true);
        rig.check = () -> EngineInternals.positions(rig.members[0]).nextTimerMs.set(0);
        final int[] next = {0};

        assertEquals(ReplyStatus.OK, rig.write(2_600, () -> next[0]++, false), rig::describe);
        assertEquals(RevocableVersion.Reason.NO_ROOM, stream.endReason());
    }
}
