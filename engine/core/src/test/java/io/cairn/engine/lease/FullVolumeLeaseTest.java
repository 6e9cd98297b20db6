package io.cairn.engine.lease;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class FullVolumeLeaseTest {
    private static final long LEASE = LeaseRules.idOf(1);
    private static final long TTL_MS = LeaseRules.TTL_MIN_MS;

    @Test
    void shouldRenewAndExpireALeaseOnAFullVolume() {
        try (VolumeRig rig = new VolumeRig(1, 4 << 20).launch()) {
            assertEquals(ApplyStatus.OK, command(rig, LeaseCommands.grant(LEASE, 20 * TTL_MS)));
            final WriteBatch batch = new WriteBatch();
            for (int i = 1; i <= 80; i++) {
                batch.putLeased(0, VolumeRig.key(-i), new byte[1], LEASE);
            }
            assertEquals(ApplyStatus.OK, rig.call(client -> client.command(batch.buffer(), 0, batch.lengthBytes())));
            assertEquals(ReplyStatus.NO_SPACE, rig.fill());

            for (int i = 0; i < 1_500; i++) {
                // The rig scales the reserve from 4,096 deletes down to 8, which no longer covers a command together with what may expire before it.
                rig.driveUntil("no timer is due", () -> EngineInternals.positions(rig.members[0]).nextTimerMs.get() > rig.timeMs() + 20);
                assertEquals(ApplyStatus.OK, command(rig, LeaseCommands.renew(LEASE)), rig::describe);
                rig.driveFor(i % 100 == 0 ? TTL_MS : 1);
            }
            assertEquals(ApplyStatus.OK, get(rig, -80));
            rig.driveFor(11 * TTL_MS);
            rig.driveFor(11 * TTL_MS);
            assertEquals(ApplyStatus.NOT_FOUND, get(rig, -80));
            assertEquals(ApplyStatus.NOT_FOUND, command(rig, LeaseCommands.renew(LEASE)));
            rig.verify();
        }
    }

    @Test
    void shouldNotCountTheTimeForWhichCommandsWaitForSpace() {
        try (VolumeRig rig = new VolumeRig(1, 4 << 20).launch()) {
            assertEquals(ApplyStatus.OK, command(rig, LeaseCommands.grant(LEASE, 5 * TTL_MS)));
            final long blockedUntilMs = rig.timeMs() + 10 * TTL_MS;
            rig.isSnapshotterBlocked = () -> rig.timeMs() < blockedUntilMs;
            rig.load(1_500);
            assertTrue(rig.timeMs() >= blockedUntilMs, rig::describe);
            assertEquals(ApplyStatus.OK, command(rig, LeaseCommands.renew(LEASE)));
        }
    }

    private static int command(final VolumeRig rig, final byte[] command) {
        return rig.call(client -> client.command(new UnsafeBuffer(command), 0, command.length));
    }

    private static int get(final VolumeRig rig, final int key) {
        return rig.call(client -> client.get(0, new UnsafeBuffer(VolumeRig.key(key)), 0, Integer.BYTES));
    }
}
