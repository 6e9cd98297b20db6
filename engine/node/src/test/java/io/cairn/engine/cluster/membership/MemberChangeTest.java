package io.cairn.engine.cluster.membership;

import io.cairn.engine.raft.Membership;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class MemberChangeTest {
    private static final Membership THREE = Membership.of(0, 1, 2).withIncarnation(0, 100).withIncarnation(1, 101).withIncarnation(2, 102);

    private final MemberChange change = new MemberChange(THREE);

    @Test
    void shouldLetANewMemberCatchUpBeforeItVotes() {
        assertNull(change.edit(MemberChange.ADD, 3, 103));
        assertNull(change.refusal());
        final Membership next = change.proposedMembership();
        assertTrue(next.isStaging());
        assertEquals(0b1111, next.target());
        assertEquals(0b1000, next.learners());
        assertEquals(103, next.incarnation(3));
    }

    @Test
    void shouldReplaceSeveralAtOnce() {
        assertNull(change.edit(MemberChange.ADD, 3, 103));
        assertNull(change.edit(MemberChange.ADD, 4, 104));
        assertNull(change.edit(MemberChange.REMOVE, 0, 0));
        assertNull(change.edit(MemberChange.REMOVE, 1, 0));
        assertEquals(0b11100, change.proposedMembership().target());
    }

    @Test
    void shouldKeepALearnerALearnerUntilItIsPromoted() {
        assertNull(change.edit(MemberChange.ADD_LEARNER, 3, 103));
        final Membership learner = change.proposedMembership();
        assertFalse(learner.isStaging());
        assertEquals(0b1000, learner.learners());
        final MemberChange promotion = new MemberChange(learner);
        assertNull(promotion.edit(MemberChange.PROMOTE, 3, 0));
        assertEquals(0b1111, promotion.proposedMembership().target());
        assertEquals(103, promotion.proposedMembership().incarnation(3));
    }

    @Test
    void shouldGoOnFromWhatAChangeIsToComeTo() {
        assertNull(change.edit(MemberChange.ADD, 3, 103));
        final MemberChange second = new MemberChange(change.proposedMembership());
        assertNotNull(second.edit(MemberChange.ADD, 3, 103));
        assertNull(second.edit(MemberChange.REMOVE, 3, 0));
        assertFalse(second.proposedMembership().isStaging());
        assertEquals(0, second.proposedMembership().learners());
    }

    @Test
    void shouldKeepTheVotersAndTheLearnersThatAnsweredWhenAbandoned() {
        assertTrue(new MemberChange(THREE).edit(MemberChange.ABANDON, 0, 0).contains("no change is pending"));
        change.edit(MemberChange.ADD, 3, 103);
        change.edit(MemberChange.ADD, 4, 0);
        change.edit(MemberChange.REMOVE, 1, 0);
        final MemberChange abandoned = new MemberChange(change.proposedMembership());

        assertNull(abandoned.edit(MemberChange.ABANDON, 0, 0));
        assertEquals("voters=[0, 1, 2] learners=[3]", abandoned.proposedMembership().toString());
    }

    @Test
    void shouldKeepAReadmissionAndDropASilentMemberHoweverOftenAChangeIsAbandoned() {
        Membership staged = Membership.ofMasks(0b0011, 0, 0b1100, 0b1111, 0).withIncarnation(2, 999).withReadmitted(0b100);
        for (int i = 0; i < 2; i++) {
            final MemberChange abandoned = new MemberChange(staged);
            assertNull(abandoned.edit(MemberChange.ABANDON, 0, 0));
            assertNull(abandoned.refusal());
            staged = abandoned.proposedMembership();
            assertEquals(0b111, staged.target());
            assertEquals(0, staged.targetLearners());
        }
    }

    @Test
    void shouldAllowAChangeBesideAReadmission() {
        final MemberChange removal = new MemberChange(Membership.ofMasks(0b011, 0, 0b100, 0b111, 0).withReadmitted(0b100));
        assertNull(removal.edit(MemberChange.ADD, 3, 103));
        assertNull(removal.edit(MemberChange.REMOVE, 2, 0));
        assertNull(removal.refusal());
        assertEquals(0b1011, removal.proposedMembership().target());
    }

    @Test
    void shouldNotGiveAVoterAnotherDirectoryByAddingItAgain() {
        change.edit(MemberChange.ADD, 3, 103);
        change.edit(MemberChange.REMOVE, 1, 0);
        final MemberChange second = new MemberChange(change.proposedMembership());

        assertNull(second.edit(MemberChange.ADD, 1, 999));
        assertEquals(101, second.proposedMembership().incarnation(1));
    }

    @Test
    void shouldRefuseWhatMakesNoSense() {
        assertTrue(change.edit(MemberChange.ADD, 1, 5).contains("in the cluster already"));
        assertTrue(change.edit(MemberChange.REMOVE, 7, 0).contains("is not in the cluster"));
        assertTrue(change.edit(MemberChange.PROMOTE, 7, 0).contains("is not in the cluster"));
        assertTrue(change.edit(MemberChange.PROMOTE, 1, 0).contains("votes already"));
        assertTrue(change.edit(MemberChange.ADD, 32, 0).contains("0 to 31"));
        assertTrue(change.edit(99, 3, 0).contains("no such change"));
        for (int id = 0; id < 3; id++) {
            assertNull(change.edit(MemberChange.REMOVE, id, 0));
        }
        assertTrue(change.refusal().contains("no voter"));
        final MemberChange joint = new MemberChange(Membership.ofMasks(0b11, 0b111, 0, 0, 0));
        assertTrue(joint.refusal().contains("another change is under way"));
    }
}
