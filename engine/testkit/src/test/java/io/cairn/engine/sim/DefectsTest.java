package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Does the simulator find what it is for?
 */
final class DefectsTest {
    private static final Set<String> QUICK = Set.of(
        "commit-what-one-member-holds", "take-a-payload-that-changed-on-the-way", "refuse-every-checkpoint", "lose-the-events-of-a-timer");

    private static final Set<String> OF_LEASE_CLIENTS = Set.of(
        "call-a-lease-valid-beyond-its-time-to-live", "count-a-lease-from-the-reply", "give-up-a-failed-unlock", "take-the-entry-of-another-waiter",
        "acquire-a-lock-while-in-doubt", "call-a-lagging-cache-current");

    private final Defects defects = new Defects(Defects.findRoot());

    @Test
    void shouldFindTheTextOfEachDefectInTheProduct() throws IOException {
        for (final Defect defect : Defect.all()) {
            assertNotEquals(0, defects.mutated(defect).length());
        }
    }

    /** A few that a first seed catches; all of them take longer than a build should. */
    @Tag("full")
    @Test
    void shouldCatchWhatIsCaughtAtOnce() {
        expectCaught(Defect.all().stream().filter(defect -> QUICK.contains(defect.name())).toList());
    }

    @Tag("full")
    @Test
    void shouldNotCountASeedThatFailsWithoutTheDefect() throws IOException, ReflectiveOperationException {
        final Defect defect = Defect.all().stream().filter(one -> "win-with-half-of-the-votes".equals(one.name())).findFirst().orElseThrow();

        final Defects.Caught caught = new Defects(Defects.findRoot(), (seed, without) -> "another bug").hunt(defect);

        assertFalse(caught.isCaught());
        assertEquals("fails without the defect too: another bug", caught.failure());
    }

    @Tag("full")
    @Test
    void shouldGiveUpASeedThatNeverEnds() throws IOException, ReflectiveOperationException {
        final String run = "return new Simulation(seed, Reduction.NONE.withoutKinds(without).withTimers(timers)).outcome().failure();";
        final Defect endless = new Defect(
            "loop", "io/cairn/engine/sim/Simulate.java", run, "while (!Thread.interrupted()) { } return null;", 5);

        final Defects.Caught caught = defects.hunt(endless, Duration.ofMillis(200));

        assertFalse(caught.isCaught());
        assertEquals("seed 1 does not end with the defect; start at a later one", caught.failure());
    }

    @Tag("soak")
    @Test
    void shouldCatchTheDefectsOfLeaseClients() {
        final List<Defect> hunted = Defect.all().stream().filter(defect -> OF_LEASE_CLIENTS.contains(defect.name())).toList();
        assertEquals(OF_LEASE_CLIENTS.size(), hunted.size());
        expectCaught(hunted);
    }

    @Tag("soak")
    @Test
    void shouldCatchEachDefectWithinItsNumberOfSeeds() {
        expectCaught(Defect.all());
    }

    private void expectCaught(final List<Defect> hunted) {
        final List<Defects.Caught> caught = Collections.synchronizedList(new ArrayList<>());
        final boolean isEachCaught = defects.hunt(hunted, one -> {
            caught.add(one);
            System.out.println(one);
        });
        assertEquals(hunted.size(), caught.size());
        assertTrue(isEachCaught, () -> caught.stream().filter(one -> !one.isCaught()).toList().toString());
    }
}
