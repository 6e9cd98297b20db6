package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.space.SpaceLedger;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The space of large values that are deleted without being read comes back, also on a full volume. */
final class LargeValueSpaceTest {
    private final VolumeRig rig = new VolumeRig(1, 4 << 20).set("wal.record.max", "32k").set("state.cache.size", "256k")
        .set("ingress.ring.size", "512k").set("reply.ring.size", "512k");

    @AfterEach
    void close() {
        rig.close();
    }

    private int put(final int number) {
        final byte[] value = new byte[12_000];
        rig.random.nextBytes(value);
        return rig.call(client ->
            client.put(AsyncKeyValue.DEFAULT_TABLE, key(number), 0, Integer.BYTES, new UnsafeBuffer(value), 0, value.length));
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(VolumeRig.key(number));
    }

    private int fill() {
        int count = 0;
        int status = put(count);
        while (status == ReplyStatus.OK) {
            status = put(++count);
        }
        assertEquals(ReplyStatus.NO_SPACE, status);
        return count;
    }

    @Test
    void shouldReserveForDeletesByTheNumberOfValuesRatherThanTheirPages() {
        rig.launch();
        for (int i = 0; i < 5; i++) {
            assertEquals(ReplyStatus.OK, put(i));
        }
        final SpaceLedger ledger = EngineInternals.positions(rig.members[0]).space;
        rig.await(rig.members[0].takeSnapshot());
        ledger.requestCensus();
        rig.driveUntil("the pages are counted", () -> ledger.charges.isCensusCurrent);
        assertTrue(ledger.charges.census.overflowPages() < 10, ledger.charges.census::toString);
    }

    @Test
    void shouldTakeAsManyValuesAgainAfterDeletingThoseOfAnEarlierStart() {
        rig.launch();
        final int count = fill();
        assertTrue(count > 100, count + " values");
        rig.crash(0, true);
        rig.launch(0);

        final int[] next = {0};
        assertEquals(ReplyStatus.OK, rig.write(count, () -> next[0]++, true));
        rig.driveUntil("the pages are free", () -> EngineInternals.pipeline(rig.members[0]).counts().livePages.get() < 10);
        rig.driveUntil("the volume has room", () -> !rig.isFull(0));

        assertTrue(fill() >= count * 0.9, rig::describe);
        assertEquals(0, EngineAccess.leakedPages(rig.members[0]));
    }
}
