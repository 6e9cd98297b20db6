package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.link.PipelinePositions;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class PendingReadsTest {
    private static final long TIMEOUT_NS = 100;

    private final PipelinePositions positions = new PipelinePositions(0, 0);
    private final List<String> outcomes = new ArrayList<>();
    private long nowNs;
    private final PendingReads reads = new PendingReads(positions, () -> nowNs);

    private PendingReads.Outcome note(final String name) {
        return isCurrent -> outcomes.add(name + (isCurrent ? " served" : " refused"));
    }

    @Test
    void shouldServeAReadOnlyWhenItsIndexIsConfirmedAndApplied() {
        positions.applied.set(4);
        reads.awaitReadIndex(1, TIMEOUT_NS, note("first"));
        reads.awaitReadIndex(2, TIMEOUT_NS, note("second"));
        assertEquals(0, reads.doWork());

        positions.readIndex.set(5);
        positions.readConfirmed.set(1);
        assertEquals(0, reads.doWork());

        positions.applied.set(5);
        assertEquals(1, reads.doWork());
        assertEquals(List.of("first served"), outcomes);
    }

    @Test
    void shouldRefuseAReadWhenNoQuorumWillConfirmIt() {
        reads.awaitReadIndex(-1, TIMEOUT_NS, note("without a leader"));
        reads.awaitReadIndex(1, TIMEOUT_NS, note("aborted"));

        positions.readAborted.set(1);
        reads.doWork();

        assertEquals(List.of("without a leader refused", "aborted refused"), outcomes);
    }

    @Test
    void shouldServeOthersWhileAReadWaitsForItsEntry() {
        reads.awaitApplied(Long.MAX_VALUE, TIMEOUT_NS, note("early"));
        reads.awaitApplied(1, TIMEOUT_NS, note("next"));
        positions.applied.set(1);
        reads.doWork();

        nowNs = TIMEOUT_NS;
        reads.doWork();

        assertEquals(List.of("next served", "early refused"), outcomes);
    }
}
