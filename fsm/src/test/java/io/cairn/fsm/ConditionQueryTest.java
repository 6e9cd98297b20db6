package io.cairn.fsm;

import io.cairn.fsm.lease.LeaseRules;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.List;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A batch without operations as a query, on the live state and on a pinned one. */
final class ConditionQueryTest {
    private static final UnsafeBuffer A = new UnsafeBuffer(new byte[] {'a'});
    private static final UnsafeBuffer B = new UnsafeBuffer(new byte[] {'b'});

    private final MachineFixture fixture = new MachineFixture(4096, 1 << 10);
    private final UnsafeBuffer buffer = MachineFixture.buffer(1_024);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);

    @AfterEach
    void tearDown() {
        fixture.close();
    }

    @Test
    void shouldNameTheFirstConditionThatFails() {
        fixture.apply(buffer, 0, batch().put(0, A, 0, 1, B, 0, 1, 100).length(), reply);
        final long expiryMs = fixture.timestampMs() + 100;
        assertAnswer(ApplyStatus.OK, -1, batch().ifAbsent(0, B, 0, 1).ifEqual(0, A, 0, 1, B, 0, 1, expiryMs).ifCount(0, A, 0, 1, B, 0, 1, 1));
        assertAnswer(ApplyStatus.NOT_MATCHED, 1, batch().ifPresent(0, A, 0, 1).ifEqual(0, A, 0, 1, A, 0, 1).ifPresent(0, B, 0, 1));
        assertAnswer(ApplyStatus.NOT_MATCHED, 0, batch().ifEqual(0, A, 0, 1, B, 0, 1, expiryMs + 1));
        assertAnswer(ApplyStatus.NOT_MATCHED, 0, batch().ifCount(0, A, 0, 1, B, 0, 1, 0));
        fixture.advance(100);
        assertAnswer(ApplyStatus.OK, -1, batch().ifAbsent(0, A, 0, 1).ifCount(0, A, 0, 1, B, 0, 1, 0));
    }

    @Test
    void shouldRefuseOperationsLeasesAndUnknownTables() {
        assertAnswer(ApplyStatus.MALFORMED, -1, batch().put(0, A, 0, 1, B, 0, 1, NO_EXPIRY));
        assertAnswer(ApplyStatus.MALFORMED, -1, batch().ifLeaseAlive(LeaseRules.FIRST_ID));
        assertAnswer(ApplyStatus.UNKNOWN_TABLE, -1, batch().ifAbsent(0, A, 0, 1).ifAbsent(99, A, 0, 1));
    }

    private KeyValueBatch batch() {
        return new KeyValueBatch().begin(buffer, 0);
    }

    private void assertAnswer(final int status, final int failedCondition, final KeyValueBatch batch) {
        fixture.machine().query(buffer, 0, batch.length(), fixture.timestampMs(), reply.reset());
        assertEquals(List.of(status, failedCondition), answer(), "live");
        fixture.tick();
        fixture.freeze();
        try (ReadView view = fixture.views().open()) {
            view.query(buffer, 0, batch.length(), reply.reset());
            assertEquals(List.of(status, failedCondition), answer(), "pinned");
        }
    }

    private List<Integer> answer() {
        return List.of(reply.status(), reply.length() == 0 ? -1 : new KeyValueReplies().wrap(reply).failedCondition());
    }
}
