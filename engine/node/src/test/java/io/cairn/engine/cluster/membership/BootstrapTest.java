package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

/**
 * Blank directories find each other, or the cluster that is there already; by hand, without a network.
 */
final class BootstrapTest {
    private static final ClusterConfiguration LIST = list(0, 1, 2);

    private static ClusterConfiguration list(final int... ids) {
        ClusterConfiguration list = ClusterConfiguration.of(Membership.of(ids));
        for (final int id : ids) {
            list = list.withEndpoint(id, "host-" + id + ":1000");
        }
        return list;
    }

    private static Bootstrap blank(final int id, final long incarnation, final boolean isFounding) {
        return new Bootstrap(id, incarnation, LIST, isFounding);
    }

    private static Hello of(final int id, final long incarnation, final Bootstrap bootstrap) {
        final Hello introduction = new Hello();
        introduction.from = id;
        introduction.incarnation = incarnation;
        introduction.status = bootstrap.status();
        introduction.listHash = bootstrap.listHash();
        return introduction;
    }

    private static Hello member(final int id, final long incarnation, final long clusterId) {
        final Hello introduction = new Hello();
        introduction.from = id;
        introduction.incarnation = incarnation;
        introduction.status = Hello.MEMBER;
        introduction.clusterId = clusterId;
        return introduction;
    }

    @Test
    void shouldFoundTheSameClusterWhateverTheOrderInWhichTheyHearEachOther() {
        final Bootstrap zero = blank(0, 100, true);
        final Bootstrap one = blank(1, 101, true);
        final Bootstrap two = blank(2, 102, true);
        zero.onHello(of(1, 101, one));
        assertNull(zero.firstConfiguration());
        assertEquals(0b100, zero.silentMembers());
        zero.onHello(of(2, 102, two));
        one.onHello(of(2, 102, two));
        one.onHello(of(0, 100, zero));
        two.onHello(of(0, 100, zero));
        two.onHello(of(1, 101, one));
        assertNotNull(zero.firstConfiguration());
        assertEquals(zero.firstConfiguration(), one.firstConfiguration());
        assertEquals(zero.firstConfiguration(), two.firstConfiguration());
        assertNotEquals(0, zero.firstConfiguration().clusterId());
        assertEquals(101, zero.firstConfiguration().membership().incarnation(1));
        assertEquals("host-2:1000", zero.firstConfiguration().endpoint(2));
    }

    @Test
    void shouldFoundAClusterOfOneAtOnce() {
        assertNotNull(new Bootstrap(5, 7, list(5), true).firstConfiguration());
        assertNull(new Bootstrap(5, 7, list(5), false).firstConfiguration());
    }

    @Test
    void shouldFoundAClusterWithAMemberThatIsBlankAndWasNotToldTo() {
        final Bootstrap zero = blank(0, 100, true);
        final Bootstrap one = blank(1, 101, true);
        final Bootstrap two = blank(2, 102, false);
        zero.onHello(of(1, 101, one));
        zero.onHello(of(2, 102, two));
        assertNotNull(zero.firstConfiguration());
        two.onHello(of(0, 100, zero));
        two.onHello(of(1, 101, one));
        assertNull(two.firstConfiguration());
        two.onHello(member(0, 100, zero.firstConfiguration().clusterId()));
        assertEquals(zero.firstConfiguration(), two.firstConfiguration());
    }

    @Test
    void shouldNeverFoundAClusterWhenNobodyWasToldTo() {
        final Bootstrap zero = blank(0, 100, false);
        zero.onHello(of(1, 101, blank(1, 101, false)));
        zero.onHello(of(2, 102, blank(2, 102, false)));
        assertNull(zero.firstConfiguration());
        assertEquals(0, zero.clusterId());
    }

    @Test
    void shouldFinishTheFoundingThatOthersHaveFinishedAlready() {
        final Bootstrap zero = blank(0, 100, true);
        zero.onHello(of(1, 101, blank(1, 101, true)));
        zero.onHello(of(2, 102, blank(2, 102, true)));
        final long clusterId = zero.firstConfiguration().clusterId();
        final Bootstrap again = blank(2, 102, true);
        again.onHello(member(0, 100, clusterId));
        assertEquals(clusterId, again.clusterId());
        assertNull(again.firstConfiguration());
        again.onHello(member(1, 101, clusterId));
        assertEquals(zero.firstConfiguration(), again.firstConfiguration());
    }

    @Test
    void shouldWaitToBeTakenUpWhereItsDiskWasLostAlthoughItIsToldToFound() {
        final Bootstrap zero = blank(0, 100, true);
        zero.onHello(of(1, 101, blank(1, 101, true)));
        zero.onHello(of(2, 102, blank(2, 102, true)));
        final long clusterId = zero.firstConfiguration().clusterId();
        final Bootstrap lost = blank(2, 999, true);
        lost.onHello(member(0, 100, clusterId));
        lost.onHello(member(1, 101, clusterId));
        assertNull(lost.firstConfiguration());
        assertEquals(clusterId, lost.clusterId());
    }

    @Test
    void shouldNotFoundAClusterBesideOneWhoseMajorityLostItsDisks() {
        final Bootstrap one = blank(1, 901, true);
        one.onHello(of(2, 902, blank(2, 902, true)));
        assertNull(one.firstConfiguration());
        one.onHello(member(0, 100, 12345));
        assertNull(one.firstConfiguration());
    }

    @Test
    void shouldNotFoundAClusterWithOneThatHasAnotherList() {
        final Bootstrap zero = blank(0, 100, true);
        zero.onHello(of(1, 101, blank(1, 101, true)));
        zero.onHello(of(2, 102, new Bootstrap(2, 102, list(0, 1, 2, 3), true)));
        assertNull(zero.firstConfiguration());
        assertEquals(0b100, zero.conflictingMembers());
        zero.onHello(of(2, 102, blank(2, 102, true)));
        assertNotNull(zero.firstConfiguration());
        assertEquals(0, zero.conflictingMembers());
    }

    @Test
    void shouldFoundAnotherClusterWithTheDirectoryThatCameInPlaceOfALostOne() {
        final Bootstrap zero = blank(0, 100, true);
        final Bootstrap one = blank(1, 101, true);
        zero.onHello(of(1, 101, one));
        zero.onHello(of(2, 102, blank(2, 102, true)));
        one.onHello(of(0, 100, blank(0, 100, true)));
        one.onHello(of(2, 992, blank(2, 992, true)));
        assertNotEquals(zero.firstConfiguration().clusterId(), one.firstConfiguration().clusterId());
    }
}
