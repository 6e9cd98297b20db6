package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.report.PipelineCounts;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Who leads, from what is published of it, however fast that changes. */
final class ElectionWatchTest {
    private final PipelineCounts counts = new PipelineCounts();

    @BeforeEach
    void clear() {
        CollectedEvents.clear();
    }

    private void publish(final long term, final int leader) {
        counts.term.set(term);
        counts.leader.set(leader);
    }

    private static void lookTwice(final ElectionWatch watch) {
        watch.tick();
        watch.tick();
    }

    @Test
    void shouldTellElectionsBetweenTwoLooksByTheirTerms() {
        try (EventLog log = EventLog.open(1)) {
            final ElectionWatch watch = new ElectionWatch(log, counts, 1);
            lookTwice(watch);
            publish(3, 2);
            lookTwice(watch);
            lookTwice(watch);
            // Member 0 led in term 4, and member 2 again in term 5.
            publish(5, 2);
            lookTwice(watch);
            publish(6, -1);
            lookTwice(watch);
            publish(8, 1);
            lookTwice(watch);
        }
        assertEquals(List.of(
            "INFO election member 1: follows member 2 in term 3",
            "INFO election member 1: follows member 2 in term 5; the last leader was member 2 in term 3",
            "INFO election member 1: member 2 is no longer the leader: no leader is known in term 6",
            "INFO election member 1: leads in term 8; the last leader was member 2 in term 5"), CollectedEvents.lines(""));
    }

    /** Term and leader are published one after the other. */
    @Test
    void shouldNotBelieveALookBetweenTermAndLeader() {
        try (EventLog log = EventLog.open(1)) {
            final ElectionWatch watch = new ElectionWatch(log, counts, 1);
            publish(3, 2);
            lookTwice(watch);
            counts.term.set(4);
            watch.tick();
            counts.leader.set(0);
            lookTwice(watch);
        }
        assertEquals(List.of(
            "INFO election member 1: follows member 2 in term 3",
            "INFO election member 1: follows member 0 in term 4; the last leader was member 2 in term 3"), CollectedEvents.lines(""));
    }
}
