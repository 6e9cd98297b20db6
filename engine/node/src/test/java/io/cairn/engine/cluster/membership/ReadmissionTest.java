package io.cairn.engine.cluster.membership;

import io.cairn.engine.raft.Membership;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * What a leader proposes when a member comes back with another directory.
 */
final class ReadmissionTest {
    private static final long[] SAME = {100, 101, 102};

    private static Membership three() {
        return Membership.of(0, 1, 2).withIncarnation(0, 100).withIncarnation(1, 101).withIncarnation(2, 102);
    }

    private static Readmission.PeerIncarnations heard(final long... incarnations) {
        return id -> id < incarnations.length ? incarnations[id] : 0;
    }

    @Test
    void shouldDoNothingWhileEverybodyIsWhoTheyWere() {
        assertNull(Readmission.nextMembership(three(), 0, heard(SAME)));
        assertNull(Readmission.nextMembership(three(), 0, heard()));
    }

    @Test
    void shouldTakeTheVoteFromADirectoryThatIsGoneBeforeTheNewOneCounts() {
        final Membership joint = Readmission.nextMembership(three(), 0, heard(100, 101, 999));
        assertNotNull(joint);
        assertTrue(joint.isJoint());
        assertEquals(0b011, joint.voters());
        assertEquals(0b111, joint.outgoing());
        assertEquals(0b100, joint.learners());
        assertEquals(0, joint.incarnation(2), "neither directory counts in either half");
        assertNull(Readmission.nextMembership(joint, 0, heard(100, 101, 999)), "one step at a time");
    }

    @Test
    void shouldLetTheNewDirectoryCatchUpAsALearnerThatIsToVote() {
        final Membership demoted = Membership.ofMasks(0b11, 0, 0b100, 0, 0)
            .withIncarnation(0, 100).withIncarnation(1, 101);
        final Membership staging = Readmission.nextMembership(demoted, 0, heard(100, 101, 999));
        assertNotNull(staging);
        assertTrue(staging.isStaging());
        assertEquals(0b011, staging.voters());
        assertEquals(0b111, staging.target());
        assertEquals(999, staging.incarnation(2));
        assertNull(Readmission.nextMembership(staging, 0, heard(100, 101, 999)));
    }

    @Test
    void shouldFollowADirectoryThatIsLostAgainWhileItCatchesUp() {
        final Membership staging = Membership.ofMasks(0b011, 0, 0b100, 0b111, 0)
            .withIncarnation(0, 100).withIncarnation(1, 101).withIncarnation(2, 999);
        final Membership next = Readmission.nextMembership(staging, 0, heard(100, 101, 555));
        assertNotNull(next);
        assertEquals(0b111, next.target());
        assertEquals(555, next.incarnation(2));
    }

    @Test
    void shouldPromoteADemotedMemberWithAChangeThatWasStagedMeanwhile() {
        final Membership staging = Membership.ofMasks(0b0011, 0, 0b1100, 0b1011, 0b0100).withIncarnation(0, 100).withIncarnation(1, 101);

        assertEquals(0b1111, Readmission.nextMembership(staging, 0, heard(100, 101, 999)).target());
    }

    @Test
    void shouldKeepALearnerALearner() {
        final Membership before = Membership.ofMasks(0b11, 0, 0b100, 0, 0)
            .withIncarnation(0, 100).withIncarnation(1, 101).withIncarnation(2, 102);
        final Membership next = Readmission.nextMembership(before, 0, heard(100, 101, 999));
        assertNotNull(next);
        assertFalse(next.isStaging());
        assertEquals(0b100, next.learners());
        assertEquals(999, next.incarnation(2));
    }

    @Test
    void shouldTakeBackOneMemberAtATime() {
        final Membership five = Membership.of(0, 1, 2, 3, 4)
            .withIncarnation(0, 100).withIncarnation(1, 101).withIncarnation(2, 102).withIncarnation(3, 103).withIncarnation(4, 104);
        final Membership joint = Readmission.nextMembership(five, 0, heard(100, 101, 102, 903, 904));
        assertNotNull(joint);
        assertEquals(0b10111, joint.voters());
    }

    @Test
    void shouldNotTakeTheVoteOfTheOnlyVoter() {
        final Membership one = Membership.ofMasks(0b10, 0, 0b1, 0, 0).withIncarnation(0, 100).withIncarnation(1, 101);
        assertNull(Readmission.nextMembership(one, 0, heard(100, 999)));
    }
}
